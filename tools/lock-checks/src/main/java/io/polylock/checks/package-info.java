// SPDX-License-Identifier: Apache-2.0
/** Checks of the whole repository. All are tests; Maven warns about a module without any main source. */
package io.polylock.checks;
