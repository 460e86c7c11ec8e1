// SPDX-License-Identifier: Apache-2.0
/**
 * What {@code java.sql} lacks or hides: sockets and flags of drivers, the habits of pools, the syntax of URLs, and the errors that all
 * databases share. A workaround for one driver or pool belongs here.
 */
@NullMarked
package io.polylock.jdbc.internal.driver;

import org.jspecify.annotations.NullMarked;
