// SPDX-License-Identifier: Apache-2.0
/** Plain backends for Redis and PostgreSQL, written in right and in wrong ways, and the tests that the kit tells them apart. */
@NullMarked
package io.polylock.mistakes;

import org.jspecify.annotations.NullMarked;
