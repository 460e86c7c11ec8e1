// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.hibernate.cfg.MultiTenancySettings;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.context.spi.TenantSchemaMapper;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** The schema {@code north}, which is a database on MySQL, and the ways in which an application selects it. */
final class Tenant {

    static final String NORTH = "north";

    /** The tenant of a thread, and of the threads that it starts. */
    static final ThreadLocal<String> CURRENT = new InheritableThreadLocal<>();

    private Tenant() {}

    static HikariDataSource pool(HikariDataSource home) {
        HikariDataSource north = new HikariDataSource();
        home.copyStateTo(north);
        if (home.getJdbcUrl().startsWith("jdbc:postgresql")) {
            north.setSchema(NORTH);
        } else {
            north.setCatalog(NORTH);
        }
        return north;
    }

    /** Has no default. */
    static DataSource router(DataSource north) {
        AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
            @Override
            protected @Nullable Object determineCurrentLookupKey() {
                return CURRENT.get();
            }
        };
        router.setTargetDataSources(Map.of(NORTH, north));
        router.afterPropertiesSet();
        return router;
    }

    /** Lets Hibernate set the schema on the connections of its data source. */
    static Map<String, Object> bySchemaMapper() {
        return with(MultiTenancySettings.MULTI_TENANT_SCHEMA_MAPPER, (TenantSchemaMapper<String>) tenant -> tenant);
    }

    /** Lets Hibernate take the connections from another source than its data source. */
    static Map<String, Object> byProvider(DataSource home, DataSource north) {
        return with(
                MultiTenancySettings.MULTI_TENANT_CONNECTION_PROVIDER,
                new AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String>() {
                    @Override
                    protected DataSource selectAnyDataSource() {
                        return home;
                    }

                    @Override
                    protected DataSource selectDataSource(String tenant) {
                        return tenant.equals(NORTH) ? north : home;
                    }
                });
    }

    private static Map<String, Object> with(String setting, Object value) {
        return Map.of(
                setting,
                value,
                MultiTenancySettings.MULTI_TENANT_IDENTIFIER_RESOLVER,
                new CurrentTenantIdentifierResolver<String>() {
                    @Override
                    public String resolveCurrentTenantIdentifier() {
                        return Objects.requireNonNullElse(CURRENT.get(), "public");
                    }

                    @Override
                    public boolean validateExistingCurrentSessions() {
                        return false;
                    }
                });
    }
}
