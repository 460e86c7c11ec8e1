// SPDX-License-Identifier: Apache-2.0
/**
 * The backend for all SQL databases, and the selection of its database. {@link io.polylock.jdbc.internal.SqlBackend} connects the
 * features of the SPI with the queues, the operations and the statements of one product. A further product begins at {@code Product}.
 */
@NullMarked
package io.polylock.jdbc.internal;

import org.jspecify.annotations.NullMarked;
