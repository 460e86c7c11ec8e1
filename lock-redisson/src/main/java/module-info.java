// SPDX-License-Identifier: Apache-2.0
/** Locks on Redis, through Redisson. */
module io.polylock.redisson {
    requires transitive io.polylock;
    requires transitive io.polylock.engine;
    requires io.polylock.redissupport;
    requires transitive redisson;
    requires io.netty.buffer;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.resolver.dns; // this and the next ones are Redisson's, which has no module descriptor
    requires io.netty.codec;
    requires io.reactivex.rxjava3;
    requires org.slf4j;
    requires org.yaml.snakeyaml;
    requires io.netty.transport;
    requires static com.google.errorprone.annotations;
    requires static org.jspecify;

    exports io.polylock.redisson;

    provides io.polylock.spi.LockBackendFactory with
            io.polylock.redisson.RedissonLockBackendFactory;
}
