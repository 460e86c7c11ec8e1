// SPDX-License-Identifier: Apache-2.0
/** This module has only tests. Maven warns about a module without any main source. */
package io.polylock.checks;
