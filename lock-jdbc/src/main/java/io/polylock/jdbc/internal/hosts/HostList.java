// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import java.net.URLEncoder;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognises the URLs with which the driver of an application's pool chooses among several servers. */
public final class HostList {

    /** A comma between two hosts, or a list in DNS. In the mode {@code replication} the driver writes only to the first host. */
    private static final Pattern SEVERAL = Pattern.compile(
            "(?s)jdbc:(?![^/?]*:replication:)[^/?]*(?:\\+srv:.*|//(?:[^/?]*@)?+(?:\\([^()]*\\)|[^/?,(])*+,.*)");

    private HostList() {}

    public static boolean isIn(String url) {
        return SEVERAL.matcher(url).matches();
    }

    /** The URL for a pool of the backend with the hosts and options of an application's pool. Must not be logged. */
    public static String urlLike(HikariDataSource pool) {
        String database = Objects.requireNonNullElse(pool.getCatalog(), "");
        StringBuilder url = new StringBuilder(pool.getJdbcUrl()
                .replaceFirst("^jdbc:mariadb:sequential:", "jdbc:mariadb:")
                .replaceFirst("^(jdbc:m[a-z]+://[^/?]*)/?(?=\\?|$)", "$1/" + Matcher.quoteReplacement(database)));
        pool.getDataSourceProperties().forEach((name, value) -> {
            if (url.indexOf("?" + name + "=") < 0 && url.indexOf("&" + name + "=") < 0) {
                url.append(url.indexOf("?") < 0 ? '?' : '&')
                        .append(name)
                        .append('=')
                        .append(URLEncoder.encode(value.toString(), UTF_8).replace("+", "%20"));
            }
        });
        return url.toString();
    }
}
