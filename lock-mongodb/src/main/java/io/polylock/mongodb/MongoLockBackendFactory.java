// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.MongoNamespace;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import io.polylock.spi.support.Retention;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Opens {@code mongodb://} and {@code mongodb+srv://} URLs that name a database. The options {@code collection} and {@code retention}
 * belong to the backend, and all others to the driver.
 */
public final class MongoLockBackendFactory implements LockBackendFactory {

    /** The driver would accept and ignore it, and the locks would be in another collection than intended. */
    private static final Pattern UNSEEN_OPTION =
            Pattern.compile("\\?.*;|[?&](?!collection=|retention=)(?i:col\\w*|table|reten\\w*|polylock\\.\\w*)=");

    /** For {@link java.util.ServiceLoader}. */
    public MongoLockBackendFactory() {}

    @Override
    public Set<String> schemes() {
        return Set.of("mongodb", "mongodb+srv");
    }

    @Override
    public LockBackend open(BackendUrl url) {
        DriverVersion.require();
        if (url.path().isEmpty()) {
            throw new IllegalArgumentException(
                    "a MongoDB URL must name the database of the locks, as in mongodb://host/shop, but was " + url
                            + "; add authSource=admin if the user is defined in that database");
        }
        if (UNSEEN_OPTION.matcher(url.rest()).find()) {
            throw new IllegalArgumentException(
                    "a MongoDB URL must separate its options by '&', not by ';', and spell the options of the locks 'collection' and 'retention'");
        }
        MongoOptions options = new MongoOptions(
                url.options().getOrDefault("collection", MongoOptions.DEFAULTS.collection()),
                Retention.of(url.options()).duration());

        MongoClient client = connect(url);
        return new MongoLockBackend(client.getDatabase(url.path()), options, client::close);
    }

    private static MongoClient connect(BackendUrl url) {
        String withoutOwnOptions = url.rest().replaceAll("(?<=[?&])(collection|retention)=[^&]*(&|$)", "");
        try {
            MongoNamespace.checkDatabaseNameValidity(url.path());
            ConnectionString parsed = new ConnectionString(url.scheme() + ":" + withoutOwnOptions);
            int minPoolSize = Objects.equals(parsed.getMaxConnectionPoolSize(), 0)
                    ? 0
                    : 1; // 0 means no limit, and allows no minimum
            return MongoClients.create(MongoClientSettings.builder()
                    .applicationName("polylock")
                    // The first login then runs in the background, where it may take longer than a request.
                    .applyToConnectionPoolSettings(pool -> pool.minSize(minPoolSize))
                    // A driver before 5.6.5 ignores the limit of a request while it waits for a connection.
                    .applyToConnectionPoolSettings(pool -> pool.maxWaitTime(2, TimeUnit.SECONDS))
                    // Limits the command that the driver sends when it closes. Requests have their own limits.
                    .applyToSocketSettings(
                            socket -> socket.readTimeout(2, TimeUnit.SECONDS).connectTimeout(2, TimeUnit.SECONDS))
                    .applyConnectionString(parsed)
                    .build());
        } catch (IllegalArgumentException | IllegalStateException | UnsupportedOperationException invalid) {
            throw new IllegalArgumentException(
                    "the MongoDB driver does not accept " + url + ": " + reason(invalid, url));
        } catch (MongoException noTxtRecord) {
            throw new LockBackendException(
                    Outcome.NOT_APPLIED, "the DNS lookup for " + url + " failed: " + reason(noTxtRecord, url));
        }
    }

    /** The driver repeats invalid values of options, which may be secrets. */
    private static String reason(RuntimeException failure, BackendUrl url) {
        if (url.options().keySet().stream().anyMatch(name -> name.matches("(?i).*(password|properties).*"))) {
            return "check its options";
        }
        String message = String.valueOf(failure.getMessage());
        return url.password().filter(message::contains).isPresent() ? "check its options" : message;
    }
}
