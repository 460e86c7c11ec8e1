// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.ReadSql;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.jdbc.internal.table.LockTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/** The statements do not depend on the settings of a session or on the locale of the JVM. */
class LockSqlTest {

    /** A function or type without its schema, except keywords of SQL: a {@code search_path} could replace it. */
    private static final Pattern UNQUALIFIED = Pattern.compile(
            "(?<![\\w.'])(?!(?:greatest|coalesce|nullif|extract|array)\\()[a-z_]+\\(|::(?!pg_catalog\\.|bigint|double precision)\\w+");

    private static final Pattern FOREIGN_DIGIT = Pattern.compile("[\\p{Nd}&&[^0-9]]");

    static List<String> all() {
        return Stream.of(
                        ReadSql.ACQUIRE,
                        ReadSql.CHANGE,
                        ReadSql.CHANGE_UNLOCKED,
                        ReadSql.FIND_OWNERS,
                        ReadSql.HOLD_BACK,
                        ReadSql.NOTIFY_EACH,
                        LockSql.ACQUIRE,
                        LockSql.REACQUIRE,
                        LockSql.HAND_OVER,
                        LockSql.RENEW,
                        LockSql.RENEW_ALL,
                        LockSql.RENEW_UNLOCKED,
                        LockSql.FIND_OWNERS,
                        LockSql.RELEASE,
                        LockSql.INSPECT,
                        LockSql.LIST,
                        LockSql.REVOKE,
                        LockSql.REVOKE_AND_NOTIFY,
                        LockSql.REGISTER,
                        LockSql.UNREGISTER,
                        LockSql.MOVE_TO_FRONT,
                        LockSql.NOTIFY_NEXT,
                        LockSql.DELETE_IDLE,
                        SessionSettings.PREFIX)
                .map(sql -> SqlFragments.expand(sql, LockTable.of("polylock")))
                .toList();
    }

    @Test
    void everyFunctionAndTypeNamesItsSchema() {
        List<String> unqualified = new ArrayList<>();
        for (String statement : all()) {
            UNQUALIFIED.matcher(statement).results().forEach(found -> unqualified.add(found.group()));
        }
        assertThat(unqualified).isEmpty();
    }

    @Test
    @ResourceLock(Resources.LOCALE)
    void numbersUseAsciiDigitsInEveryLocale() {
        Locale usual = Locale.getDefault();
        try {
            Locale.setDefault(Locale.forLanguageTag("ar-EG"));
            assertThat(String.format(Locale.getDefault(), "%d", 1))
                    .as("the digits of this locale are not ASCII")
                    .isNotEqualTo("1");
            assertThat(all())
                    .noneMatch(statement -> FOREIGN_DIGIT.matcher(statement).find());
        } finally {
            Locale.setDefault(usual);
        }
    }
}
