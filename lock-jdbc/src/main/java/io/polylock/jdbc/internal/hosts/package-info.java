// SPDX-License-Identifier: Apache-2.0
/**
 * Selects the one primary among the hosts of a URL, and follows a failover. The rules for a move to another host belong here, and the
 * queries that ask a server for its role in the package of its database.
 */
@NullMarked
package io.polylock.jdbc.internal.hosts;

import org.jspecify.annotations.NullMarked;
