// SPDX-License-Identifier: Apache-2.0
/** Locks in a collection of MongoDB. */
@SuppressWarnings({"requires-automatic", "requires-transitive-automatic"}) // the driver has no module descriptor
module io.polylock.mongodb {
    requires transitive io.polylock;
    requires transitive io.polylock.engine;
    requires transitive org.mongodb.driver.sync.client;
    requires org.mongodb.bson;
    requires org.mongodb.driver.core;
    requires static com.google.errorprone.annotations;
    requires static org.jspecify;

    exports io.polylock.mongodb;

    provides io.polylock.spi.LockBackendFactory with
            io.polylock.mongodb.MongoLockBackendFactory;
}
