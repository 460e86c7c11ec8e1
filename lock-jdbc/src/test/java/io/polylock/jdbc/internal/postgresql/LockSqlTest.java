// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.internal.table.LockTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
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
        LockSql sql = new LockSql(LockTable.of("polylock"));
        ReadSql read = new ReadSql(LockTable.of("polylock"));
        return List.of(
                read.acquire(),
                read.change(),
                read.changeUnlocked(),
                sql.findOwners(ReadSql.IS_MEMBER),
                read.holdBack(),
                read.notifyEach(),
                sql.acquire(),
                sql.reacquire(),
                sql.handOver(),
                sql.renew(),
                sql.renewAll(),
                sql.renewUnlocked(),
                sql.findOwners(),
                sql.release(),
                sql.inspect(),
                sql.list(),
                sql.revoke(),
                sql.revokeAndNotify(),
                sql.register(),
                sql.unregister(),
                sql.moveToFront(),
                sql.notifyNext(),
                sql.deleteIdle(),
                SessionSettings.PREFIX);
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
