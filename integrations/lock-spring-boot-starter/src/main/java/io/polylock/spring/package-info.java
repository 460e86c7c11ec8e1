// SPDX-License-Identifier: Apache-2.0
/**
 * Distributed locks for Spring Boot applications. Start at {@link io.polylock.spring.Locked}.
 *
 * <p>The classes of this package that are not public declare the beans of the starter and check them at the start. Spring names a
 * configuration by its class, also in {@code spring.autoconfigure.exclude}, so these classes stay here. The packages below {@code
 * internal} are not API.
 *
 * <h2>Where the annotation works</h2>
 *
 * <p>{@code @Locked} works on the methods of beans, inherited ones too, in Java and Kotlin, on {@code @Bean} methods and in Spring
 * Data repositories. An annotation of your own can carry it, with {@code @AliasFor}. The annotations of an overriding method replace
 * the inherited ones.
 *
 * <p>The application does not start if the annotation cannot work: on a private, final or static method, on {@code @PostConstruct} or
 * {@code close()}, or with a return type whose work has no reliable end, such as {@code Future}, {@code SseEmitter}, an RxJava type or
 * Kotlin's {@code Flow}.
 *
 * <h3>Calls within the same object</h3>
 *
 * <p>A bean that calls its own {@code @Locked} method stops the start, and the message names each such call. For a lazy bean or one of
 * another scope, each attempt to create it fails. The starter reads the class file, and follows private methods, {@code super},
 * lambdas and inner classes. A native image has no class files, so test the application on a JVM too. The starter accepts the
 * inherited {@code SmartLifecycle.restart()} and {@code Converter.andThen()}, although <b>a call through them takes no lock</b>.
 *
 * <table>
 *   <caption>Calls within the same object</caption>
 *   <tr><th>the caller<th>remedy
 *   <tr><td>has the same {@code @Locked}: {@code value} and {@code key} with the same text, in a mode that suffices <td>none; the call
 *       is accepted, so pass the same id
 *   <tr><td>does not hold the lock <td>move the locked method to another bean, or call it on an injected {@code @Lazy} reference to
 *       the bean
 *   <tr><td>holds the lock under another spelling of the key, or through its own caller <td>let both call a method without
 *       {@code @Locked}
 * </table>
 *
 * <h2>Stale data</h2>
 *
 * <p>The starter clears the local cache of MyBatis. In the following cases it throws {@code IllegalStateException} before the method
 * runs, unless each lock has {@code fenced = false} or several permits. The transaction that Spring's test framework puts around a
 * test is exempt.
 *
 * <table>
 *   <caption>Stale data</caption>
 *   <tr><th>before the lock, the thread had<th>remedy
 *   <tr><td>a transaction that keeps a snapshot, and has run a statement or has JPA entities: {@code REPEATABLE READ}, the default of
 *       MySQL and MariaDB, or {@code SERIALIZABLE} on other databases. That includes a loop that locks one item after another <td>put
 *       all annotations on the method that begins the transaction, or use {@code READ_COMMITTED}
 *   <tr><td>a MongoDB transaction that has read or written, or an entity manager of another provider than Hibernate <td>put all
 *       annotations on the method that begins the transaction
 *   <tr><td>a connection without auto-commit, which open-in-view or {@code SUPPORTS} keeps with its snapshot <td>turn on auto-commit,
 *       or turn off open-in-view; for {@code SUPPORTS}, add {@code @Transactional} to the locked method
 *   <tr><td>an entity manager with a transaction that Spring has not begun <td>begin it in the locked method
 *   <tr><td>a cache of Infinispan that writes in the background <td>turn off its reactive mode
 * </table>
 *
 * <p>It does not notice stale data in these places:
 *
 * <ul>
 *   <li>A second-level or {@code @Cacheable} cache. Data that a lock protects belongs only in a cache that all processes share.
 *   <li>Secondaries of MongoDB. Read from the primary.
 *   <li>Variables, detached entities, and connections that Spring does not manage. Pass ids, and read the data in the locked method.
 * </ul>
 *
 * <h2>Entities from before the lock</h2>
 *
 * <p>The transaction of the caller keeps the entities that it has loaded, and so does open-in-view, which Spring Boot turns on for web
 * requests. Under a lock that guards data, the starter compares them with the database, which costs a query for each entity class and
 * each loaded collection attribute. It skips the rows that the transaction has written completely.
 *
 * <ul>
 *   <li>It updates changed entities in place, runs their {@code @PostLoad}, and detaches deleted ones. Outside a transaction, the
 *       {@code @Version} is updated too, so <b>compare a version from the client within the locked method</b>.
 *   <li>It loads a changed collection again, and the columns that Hibernate does not update, such as a default of the database or a
 *       {@code @Formula}.
 *   <li>It leaves a collection as it is if only the request itself has added, moved or deleted its children. The same goes for an
 *       entity that the request has hidden, if its {@code @SQLRestriction} names only its mapped columns and it has no embeddable.
 *   <li>It throws {@code OptimisticLockingFailureException} if the caller has changed an outdated entity too, or passes an outdated
 *       part of it, such as an {@code @Embedded} address or a {@code Date}. In the caller's transaction it also does so for an
 *       outdated {@code @Version}. Retry that transaction. With {@code @DynamicUpdate} and without {@code @Version}, the caller may
 *       have changed other attributes.
 *   <li>It refuses the call if it cannot compare an entity, such as one with a {@code Blob}, if a restriction hides its row otherwise,
 *       or if its query may have caused the difference. Use a projection for such a query, or lock first.
 * </ul>
 *
 * <table>
 *   <caption>Entities from before the lock</caption>
 *   <tr><th>the entity or collection comes from<th>after a difference
 *   <tr><td>a load by id, a query without a fetch join, an entity graph, or a fetch join whose alias serves only {@code LEFT JOIN} and
 *       {@code ORDER BY} <td>updated
 *   <tr><td>a native query that selects {@code *} or plain columns of the entity's table, which comes first after {@code FROM}
 *       <td>updated
 *   <tr><td>another fetch join, a filter, or a query that fetches the collection of an entity that was already loaded <td>refused
 *   <tr><td>another native query <td>refused. Until one call of the JVM has compared the entities of a transaction, those in a
 *       transaction are updated, also in a computed column
 * </table>
 *
 * <ul>
 *   <li>A transactional event listener may read the old entities of its finished transaction, and gets a warning. Use
 *       {@code REQUIRES_NEW} there.
 * </ul>
 *
 * <h2>Early release</h2>
 *
 * <p>In the following cases the release would come too early, so the call throws {@code IllegalStateException}. The starter only warns
 * if the call was cancelled or has returned a stream or a function, or if its locks guard no data. A wrong result and a change of
 * entities show only after the method, so their refusal undoes nothing but its transaction.
 *
 * <table>
 *   <caption>Early release</caption>
 *   <tr><th>situation<th>remedy
 *   <tr><td>the result is or contains a {@code Stream}, a function, or asynchronous work of another type than a future, a {@code Mono}
 *       or a {@code Flux} <td>do the work before the result is built
 *   <tr><td>the method changes entities outside a transaction, as in an {@code AFTER_COMMIT} listener <td>use {@code REQUIRES_NEW}
 *   <tr><td>a {@code Flux} is cancelled outside a transaction <td>add {@code @Transactional}, or return a {@code Mono}
 *   <tr><td>the caller's transaction manager is not a bean <td>declare it as a bean
 *   <tr><td>a method with {@code OWN_TRANSACTION}, or a reactive one, can also write in a transaction of its caller <td>lock the
 *       method that begins that transaction
 * </table>
 *
 * <p>The starter <b>does not notice</b>:
 *
 * <ul>
 *   <li>Work that the method starts but does not return, or abandons outside a transaction, as with a timeout.
 *   <li>Work inside your own result classes. It searches only responses, {@code Optional}, records, and the first ten elements of
 *       arrays and collections.
 *   <li>A transaction that Spring has not begun, unless the method has {@code @Transactional}.
 *   <li>A {@code RedisCacheManager} that is not a bean and is created after the start. Give it {@code immediateWrites()}.
 * </ul>
 *
 * <p>The release waits for the background writes of Spring's Redis cache, at most for {@code polylock.answer-within}. Within one
 * asynchronous method, a read can miss such a write, and a value can reappear after its eviction. {@code immediateWrites()} prevents
 * both, but blocks.
 *
 * <p>A caller's transaction on a message broker keeps the lock only if the method has no other transaction.
 *
 * <h2>Nested calls and late losses</h2>
 *
 * <ul>
 *   <li>{@code @Locked} and {@code ThreadLocks} share the locks of a thread. A lock of {@code ThreadLocks} with a fixed lease time is
 *       renewed while a {@code @Locked} method uses it.
 *   <li>If a call in a transaction has returned a future, later {@code @Locked} calls for its lock wait for that future. They do not
 *       wait if the lock is held for reading or through {@code ThreadLocks}.
 *   <li>A writing transaction renews its locks before its commit, in as few requests as the store allows. It leaves out locks with
 *       {@code fenced = false}, several permits or {@code mode = READ}. If the store does not answer within
 *       {@code polylock.answer-within}, the transaction commits as long as its leases are valid.
 *   <li>If the locks share the application's SQL pool, a transaction renews them only while that pool has a free connection. Otherwise
 *       their validity decides, so a revoked lock can go unnoticed without the fence. Spring Boot tells that for HikariCP, Tomcat,
 *       DBCP2 and Oracle UCP. On another pool, the transactions renew nothing unless a {@code DataSourcePoolMetadataProvider} bean
 *       knows it.
 *   <li>If the store loses a lock during the commit, the call throws {@code LeaseLostException} after it. If the transaction is the
 *       caller's, nothing is thrown.
 * </ul>
 *
 * <h2>Retries and minimum holds</h2>
 *
 * <p>With {@code FAIL}, the next attempt has to wait for the end of {@code minHold}. With {@code SKIP}, a failed attempt frees the
 * lock at once, so that the next one can run. {@code SKIP} never hides a failure, so a call throws {@code LockTimeoutException}
 * instead of being skipped in two cases:
 *
 * <ul>
 *   <li>It is a retry, and another process has taken the lock. Subscribing to a failed {@code Mono} or {@code Flux} again within a
 *       minute counts as a retry.
 *   <li>An earlier call of the same method in this process has failed without a retry, and its {@code minHold} still keeps the lock.
 * </ul>
 *
 * <h2>Reactive methods</h2>
 *
 * <ul>
 *   <li>A blocking transaction that the work begins on another thread is not rolled back after a loss. Write with the fencing token
 *       there.
 *   <li>No event loop waits for a lock: the method starts on {@code Schedulers.boundedElastic()}, with the caller's class loader and
 *       MDC. Other thread-locals, as of Spring Security, need {@code io.micrometer:context-propagation}.
 *   <li>A call that needs a new lock within its caller's reactive transaction fails.
 *   <li>Nested reactive calls use the locks of their caller, one after the other unless they have {@code mode = READ}. Reactive and
 *       blocking methods do not share their locks.
 * </ul>
 *
 * <h2>Auto-configuration</h2>
 *
 * <p>An auto-configuration with a condition on the {@code LockManager} needs {@code after = PolylockAutoConfiguration.class}. The
 * backend modules bring libraries that change choices of Spring Boot. The application does not start if that would ignore the settings
 * of its pool, or move its caches to JCache, until the setting names a choice:
 *
 * <table>
 *   <caption>Auto-configuration</caption>
 *   <tr><th>module<th>effect<th>setting that keeps your choice
 *   <tr><td>{@code lock-redis-simple} <td>Lettuce gets a pool, which the starter leaves unlimited unless you configure it
 *       <td>{@code spring.data.redis.lettuce.pool.*}
 *   <tr><td>{@code lock-jdbc} <td>HikariCP replaces the pool of Tomcat, DBCP2 or Oracle <td>{@code spring.datasource.type}
 *   <tr><td>{@code lock-redisson} <td>Redisson's JCache replaces Redis or Caffeine as the cache. Beside another provider of JCache,
 *       Spring Boot selects neither <td>{@code spring.cache.type} and {@code spring.cache.jcache.provider}
 *   <tr><td>{@code lock-mongodb} <td>Spring Boot adds a blocking {@code MongoClient}, by default for {@code localhost}, to a reactive
 *       MongoDB application <td>{@code spring.autoconfigure.exclude} with {@code MongoAutoConfiguration}
 * </table>
 *
 * <h2>Start and shutdown</h2>
 *
 * <p>The manager opens at the start, also with lazy initialization, and after Flyway, Liquibase and {@code spring.sql.init} unless
 * they need it. A missing table, refused credentials or an unreachable store only causes a warning.
 *
 * <p>It closes after the other beans, so {@code @PreDestroy} methods can still call locked methods. For a CRaC checkpoint, a stopped
 * context closes the connections of the locks until their next use. End waiting calls and leader elections before that.
 *
 * <p>The starter registers AOT hints for {@code @Locked} methods and their parameter types. Other types that a key uses need
 * {@code @RegisterReflection}.
 */
@NullMarked
package io.polylock.spring;

import org.jspecify.annotations.NullMarked;
