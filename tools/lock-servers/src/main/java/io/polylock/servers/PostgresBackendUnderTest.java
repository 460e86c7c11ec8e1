// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

/** Another name of {@link JdbcBackendUnderTest}, which existing tests of backends implement. */
public interface PostgresBackendUnderTest extends JdbcBackendUnderTest {}
