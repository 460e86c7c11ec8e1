// SPDX-License-Identifier: Apache-2.0
/**
 * The selection of the database of a backend, and the features of the SPI that pass requests on to the statements of that product.
 * A further product begins at {@code Product}.
 */
@NullMarked
package io.polylock.jdbc.internal;

import org.jspecify.annotations.NullMarked;
