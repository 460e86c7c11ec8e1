// SPDX-License-Identifier: Apache-2.0
/**
 * Locks in a table of PostgreSQL, MySQL or MariaDB. Start at {@link io.polylock.jdbc.JdbcLockBackend}.
 *
 * <h2>With your own data source</h2>
 *
 * <p>Each statement borrows a connection and commits by itself, outside the caller's transaction, even with Spring's
 * {@code TransactionAwareDataSourceProxy}. A held lock occupies no connection. While calls wait, one connection listens for releases.
 *
 * <p>HikariCP, Agroal, c3p0, DBCP, Tomcat JDBC and Druid are supported, with and without autocommit.
 *
 * <ul>
 *   <li><b>The pool must validate idle connections.</b> Set HikariCP's {@code keepaliveTime} below the idle limit of any firewall.
 *   <li><b>HikariCP</b> may have a single connection; waiting calls then poll. Otherwise the backend opens the listening connection
 *       outside the pool, with the pool's URL and credentials, and borrows one only if that is impossible. With several hosts, it
 *       opens all its connections itself, and follows only the promotion of a read-only standby. If the server has no room for these
 *       connections, or the standby starts or restarts when it takes over, use {@code withSharedPool()} or
 *       {@code polylock.share-pool=true}, provided that only one host can ever commit.
 *   <li><b>Any other data source with several hosts is refused.</b> Open the manager with the URL.
 *   <li><b>Renewals do not wait for a busy HikariCP pool.</b> While the application holds its connections, for example in virtual
 *       threads that wait for a carrier, renewals use up to two connections outside it. These have the pool's settings and current
 *       login, and close after an idle minute. Leave room for them on the server. Acquiring and releasing still wait for the pool.
 *   <li><b>Any other data source stops renewals while the application holds all its connections</b>, so open the locks by URL, or give
 *       them a pool of their own. This includes a HikariCP pool behind a wrapper, one without a {@code jdbcUrl} for a supported
 *       driver, and a shared one ({@code withSharedPool()}).
 *   <li><b>Other pools</b> need at least two connections, and must not lend one to two callers, as {@code SingleConnectionDataSource}
 *       does. Their leak detection may report the listening connection.
 *   <li><b>Druid's filters</b> do not see the backend's statements.
 *   <li><b>Agroal</b> behind a wrapper other than Spring's needs an exception sorter. Give it a minimum size too, or a thread may keep
 *       waiting after the pool has dropped a broken connection.
 *   <li><b>A data source that routes by thread</b>, such as {@code AbstractRoutingDataSource}, keeps all locks in its default target.
 *       Put the tenant into the lock name, or create a manager for each target.
 * </ul>
 *
 * <h2>Several hosts in a HikariCP pool</h2>
 *
 * <p><b>A HikariCP pool whose {@code jdbcUrl} lists several hosts</b> behaves as a manager that is opened with that URL, also through
 * the Spring Boot starter. The backend opens a pool of its own with the same login, options and size, so leave room for it under the
 * server's limit of connections. A login may take 5 s, unless the URL has its own timeouts; with MariaDB's driver,
 * {@code connectTimeout} limits it to 1 s. Until a first login has succeeded, calls fail with its error, even if the pool itself has
 * connections. The checks of the hosts keep a serverless database awake.
 *
 * <p>When the pool gets another user or URL, the backend replaces its connections. If a login takes about a second or more, or the
 * server has no room for another connection, calls can fail with {@code LockBackendException} until a new login has succeeded. Retry
 * those calls.
 *
 * <p>If the password changes in the database before the application has the new one, the checks of the hosts fail about one login a
 * second. That can block the account, so keep the old password valid until the application has restarted.
 *
 * <h2>Several hosts in other data sources</h2>
 *
 * <p><b>Any other data source with several hosts is refused</b>, because its driver chooses the host, and a former primary that
 * returns writable would give two holders. Each request fails with the outcome {@code REFUSED}. So open the manager with the URL
 * ({@code polylock.url} in Spring Boot), without a mode such as {@code sequential} or {@code loadbalance}.
 *
 * <table>
 *   <caption>Several hosts in other data sources</caption>
 *   <tr><th>data source with several hosts<th>the backend
 *   <tr><td>Agroal, c3p0, DBCP, Druid, Tomcat JDBC, or no pool <td>refuses it
 *   <tr><td>HikariCP with a {@code dataSource}, a {@code dataSourceClassName} or a wrapping driver <td>refuses it
 *   <tr><td>HikariCP behind a wrapper <td>refuses it, unless the starter copies the pool
 *   <tr><td>HikariCP with {@code jdbc:mysql+srv:}, or with the mode {@code replication} and several sources <td>refuses it
 *   <tr><td>a URL with the mode {@code replication} and one source <td>uses it, because the driver writes to one host
 * </table>
 *
 * <p>The backend reads the hosts from the URL of each connection, and of a HikariCP pool. These do not show the hosts in
 * {@code pg_service.conf} or in the driver's properties, the other targets of a routing data source, or a second source of the mode
 * {@code replication} on another pool. Open the manager with the URL there too.
 *
 * <p><b>If only one host can ever commit</b>, as with synchronous replication or in one cluster, {@code withSharedPool()} or
 * {@code polylock.share-pool=true} lets the backend use the data source as it is. It then checks no hosts, so:
 *
 * <ul>
 *   <li>Let every server start read-only. Connector/J returns to the first host by itself.
 *   <li>With Connector/J, then set {@code failOverReadOnly=false}, or its connections cannot write after a failover.
 *   <li>With PostgreSQL, set {@code targetServerType=primary}, because a driver that stays on a replica gets no lock.
 *   <li>With {@code jdbc:mariadb:sequential}, the driver takes the timeout of a request for a dead host. It then sends the
 *       application's new connections to the next host for a while, even if that is a replica.
 * </ul>
 *
 * <h2>Permissions on PostgreSQL</h2>
 *
 * <ul>
 *   <li>Locks need {@code SELECT, INSERT, UPDATE, DELETE} on the table and {@code USAGE} on its schema.
 *   <li>Release signals need {@code EXECUTE} on {@code pg_notify}, {@code pg_advisory_lock}, {@code pg_advisory_unlock} and
 *       {@code pg_try_advisory_xact_lock_shared}, which every role has by default. Without it, waiting calls poll.
 *   <li>{@code createTable} needs {@code CREATE} on the schema while there is no table.
 * </ul>
 *
 * <h2>Limits on PostgreSQL</h2>
 *
 * <ul>
 *   <li><b>A former primary that stays writable</b> keeps the connections that are open, and reports leases from the new primary as
 *       lost. End its sessions in a failover.
 *   <li><b>A long transaction</b> in the database keeps autovacuum from removing the old versions of a lock's row, so locks become
 *       slower until it ends. {@code idle_in_transaction_session_timeout} limits this.
 *   <li><b>A lost notification</b> delays a waiting call by about 5 s. So does a full notification queue, which any listening session
 *       that stays idle in a transaction can cause.
 * </ul>
 *
 * <h3>Locked rows</h3>
 *
 * <p>A transaction that keeps a lock's row or the table locked makes its requests fail, also the holder's. Other locks normally
 * continue. They can fail if the pool has fewer than three connections, or when several rows are locked at once.
 *
 * <h3>Sessions and read-only servers</h3>
 *
 * <p>A pooled session may have any {@code search_path}, isolation level, time zone, autocommit mode, role or read-only default. The
 * backend overrides them for its own transaction only, and raises {@code synchronous_commit} to at least {@code on}. With
 * {@code preferQueryMode=simple} in your own pool or behind PgBouncer, set {@code lock_timeout} for the role, because the backend
 * cannot limit the wait for a locked table there.
 *
 * <p><b>A read-only server grants, renews and releases nothing.</b> This means a standby, or
 * {@code default_transaction_read_only = on} for the server, the database, the role or in the URL. {@code ALTER SYSTEM} and a reload
 * can therefore fence off an old primary; a setting for the database or the role reaches only new connections.
 *
 * <h2>Limits on MySQL and MariaDB</h2>
 *
 * <ul>
 *   <li><b>A failover to an asynchronous replica can lose a lock.</b> So can a crash if {@code innodb_flush_log_at_trx_commit} is not
 *       1; the log warns of that setting.
 *   <li><b>Galera</b> works with all nodes in the URL, or behind a proxy. On MariaDB each statement first waits until its node has
 *       applied the commits of the others ({@code wsrep_sync_wait}). With Percona XtraDB Cluster, set that variable to 7 yourself, or
 *       a lease may be reported as lost after a change of the node. A proxy hides the clocks of the nodes, which must agree. If
 *       {@code pc.bootstrap} splits a cluster, only new managers notice that.
 *   <li><b>Group Replication</b> needs about 22 s to replace a failed primary, so leases need a TTL of 60 s to survive that. With a
 *       {@code group_replication_consistency} below {@code BEFORE_ON_PRIMARY_FAILOVER}, the new primary may report leases as lost.
 *   <li><b>A database that is not replicated</b> causes a warning if the backend can see that: {@code sql_log_bin = OFF}, or
 *       {@code binlog-do-db} and {@code binlog-ignore-db} for a user with the privilege {@code REPLICATION CLIENT}. It cannot see the
 *       filters of a replica.
 *   <li><b>Vitess and PlanetScale are not supported</b>, because the backend reads each result from {@code LAST_INSERT_ID}, which
 *       Vitess has handled differently.
 *   <li><b>While commits wait for a semi-synchronous replica</b>, nothing is granted or renewed. Behind a proxy such as ProxySQL,
 *       their sessions can pile up. MariaDB stops waiting at a {@code KILL}, and reports the commits as successful. Its driver sends
 *       one if you close your own pool during a request, so close the manager first.
 *   <li><b>A read-only server neither grants nor shows locks.</b> With {@code binlog_format = STATEMENT} this does not hold for an
 *       administrator, so use an ordinary user.
 *   <li><b>A locked row</b> delays concurrent requests for other locks by about a third of their timeout. This can cost a lease with a
 *       TTL of about a second.
 *   <li><b>A locked table</b>, as with {@code LOCK TABLES}, makes a request fail after one second on the manager's own connections,
 *       even with a longer {@code answerWithin}. This includes a HikariCP pool with several hosts. Give the call a wait, as in
 *       {@code acquire(Duration.ofSeconds(5))}, so that it tries again.
 *   <li><b>Cancelling a late statement takes another connection on MySQL</b>, so leave room below {@code max_user_connections}.
 * </ul>
 *
 * <p>A pool for MySQL or MariaDB may have any {@code sql_mode}, time zone, isolation level or autocommit mode; the backend changes
 * only {@code LAST_INSERT_ID()}. If the pool lends a connection with an open transaction, the backend rolls that back, or replaces the
 * connection if it has autocommit.
 */
@NullMarked
package io.polylock.jdbc;

import org.jspecify.annotations.NullMarked;
