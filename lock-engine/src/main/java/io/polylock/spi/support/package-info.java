// SPDX-License-Identifier: Apache-2.0
/**
 * Optional parts for a backend: its threads, a queue that lets requests share round trips, and the retention of fencing tokens. The SPI
 * does not depend on them.
 */
@NullMarked
package io.polylock.spi.support;

import org.jspecify.annotations.NullMarked;
