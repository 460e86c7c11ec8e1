// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.jdbc.metadata.CompositeDataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Tells whether a transaction can ask the store of the locks before its commit. If the locks borrow from the pool of the application,
 * all of its connections may belong to transactions that ask too, or that wait for this one. Thread-safe.
 */
public final class SharedPool {

    private static final boolean HAS_METADATA = ClassUtils.isPresent(
            "org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider", SharedPool.class.getClassLoader());

    private final Supplier<Optional<LockConnections>> connections;
    private final Supplier<Pools> pools;

    public SharedPool(BeanFactory beans) {
        this.connections = SingletonSupplier.of(() ->
                Optional.ofNullable(beans.getBeanProvider(LockConnections.class).getIfUnique()));
        this.pools = SingletonSupplier.of(() -> new Pools(beans));
    }

    /** Returns false if the request would wait for a connection, or if this thread has one of a pool that does not tell. */
    public boolean canServeCommit() {
        Optional<DataSource> shared = connections.get().flatMap(LockConnections::shared);
        return shared.isEmpty()
                || shared.filter(_ -> HAS_METADATA)
                        .flatMap(pool -> pools.get().hasFreeConnection(pool))
                        .orElseGet(() -> !TransactionSynchronizationManager.hasResource(shared.get()));
    }

    /** A class of its own, because the application may lack spring-boot-jdbc. */
    private static final class Pools {

        private final DataSourcePoolMetadataProvider provider;

        Pools(BeanFactory beans) {
            List<DataSourcePoolMetadataProvider> providers = beans.getBeanProvider(DataSourcePoolMetadataProvider.class)
                    .orderedStream()
                    .toList();
            provider = new CompositeDataSourcePoolMetadataProvider(providers);
        }

        Optional<Boolean> hasFreeConnection(DataSource dataSource) {
            if (dataSource instanceof AbstractDriverBasedDataSource) {
                return Optional.of(true);
            }
            // The usage of a pool without a limit is negative.
            return Optional.ofNullable(provider.getDataSourcePoolMetadata(dataSource))
                    .map(DataSourcePoolMetadata::getUsage)
                    .map(usage -> usage < 1);
        }
    }
}
