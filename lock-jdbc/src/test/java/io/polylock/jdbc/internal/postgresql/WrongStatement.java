// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import javax.sql.DataSource;

/**
 * A defect in the SQL of the backend.
 *
 * @param rule the rule of the test kit that must detect it
 * @param defect its description
 * @param right the text that is replaced
 * @param wrong the text that replaces it
 */
record WrongStatement(String rule, String defect, String right, String wrong) {

    private static final String HELD_ROW =
            " ELSE expires_at END\nWHERE name = ? AND owner IS NOT NULL AND expires_at >";
    private static final String ANY_ROW =
            " ELSE expires_at END\nWHERE name = ? AND owner IS NOT NULL AND acquired_at <";
    private static final String PROLONGED =
            "THEN greatest(expires_at, pg_catalog.clock_timestamp() + ? * interval '1 microsecond')";

    static List<WrongStatement> all() {
        return List.of(
                new WrongStatement(
                        "REL-2",
                        "releases whatever it finds",
                        "CASE WHEN owner <> ? THEN owner END",
                        "CASE WHEN owner = concat('not ', ?) THEN owner END"),
                new WrongStatement(
                        "REL-10",
                        "ignores the owner of a release in the last 100 ms",
                        "CASE WHEN owner <> ? THEN owner END",
                        "CASE WHEN owner <> ? AND expires_at > clock_timestamp() + interval '100 ms' THEN owner END"),
                new WrongStatement(
                        "REL-3",
                        "releases what has expired",
                        "THEN pg_catalog.clock_timestamp()" + HELD_ROW,
                        "THEN pg_catalog.clock_timestamp()" + ANY_ROW),
                new WrongStatement(
                        "REN-2", "renews whatever it finds", "owner = ? AS done", "owner <> '' || ? AS done"),
                new WrongStatement("REN-3", "revives what has expired", PROLONGED + HELD_ROW, PROLONGED + ANY_ROW),
                new WrongStatement(
                        "REN-4",
                        "lets a late renewal shorten a lease",
                        PROLONGED,
                        "THEN pg_catalog.clock_timestamp() + ? * interval '1 microsecond'"),
                new WrongStatement(
                        "REN-5", "adds to what is left", PROLONGED, "THEN expires_at + ? * interval '1 microsecond'"),
                new WrongStatement(
                        "REN-6",
                        "renews a batch by name alone",
                        SqlFragments.LEASE_KEY,
                        "(SELECT min(k) FROM requested, jsonb_object_keys(ttls) AS k WHERE substr(k, strpos(k, ' ') + 1) = name)"),
                new WrongStatement(
                        "ACQ-4",
                        "gives a repeated request a new token",
                        "THEN lock.token ELSE",
                        "THEN lock.token + 1 ELSE"),
                new WrongStatement(
                        "EXP-2",
                        "never frees an expired lock",
                        "OR lock.expires_at <= pg_catalog.clock_timestamp())",
                        ")"),
                new WrongStatement(
                        "EXP-1",
                        "takes microseconds for milliseconds",
                        "? * interval '1 microsecond'",
                        "? * interval '1 millisecond'"),
                new WrongStatement(
                        "FEN-1",
                        "keeps the token of the last lease",
                        "greatest(lock.token + 1, ",
                        "least(lock.token, "),
                new WrongStatement(
                        "FEN-7",
                        "starts counting at one",
                        "SELECT ?, ?, ?, (pg_catalog.date_part('epoch', pg_catalog.clock_timestamp()) * 1000000)::bigint,",
                        "SELECT ?, ?, ?, 1,"),
                new WrongStatement(
                        "HND-2",
                        "hands over what is not the giver's",
                        "SET owner = CASE WHEN owner = ? THEN ?",
                        "SET owner = CASE WHEN owner <> ? THEN ?"),
                new WrongStatement("SIG-2", "sends no notification", "pg_catalog.pg_notify(\n", "concat(\n"),
                new WrongStatement(
                        "SIG-2",
                        "notifies the releaser rather than another",
                        "ORDER BY waiter = ?, place",
                        "ORDER BY waiter <> ?, place"),
                new WrongStatement(
                        "SIG-2",
                        "does not register a waiting client",
                        "|| ?::pg_catalog.text",
                        "|| left(?::pg_catalog.text, 0)"));
    }

    /** A data source whose statements have the defect. */
    DataSource in(DataSource correct) {
        return proxy(DataSource.class, correct);
    }

    private <T> T proxy(Class<T> type, T target) {
        Object made =
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    Object[] given = arguments == null ? new Object[0] : arguments.clone();
                    if (method.getName().equals("prepareStatement")) {
                        given[0] = ((String) given[0]).replace(right, wrong);
                    }
                    try {
                        Object result = method.invoke(target, given);
                        return method.getName().equals("getConnection")
                                ? proxy(Connection.class, (Connection) result)
                                : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        return type.cast(made);
    }

    /** Fails if no statement contains the replaced text, because the defect would then change nothing. */
    void checkIn(List<String> statements) {
        assertThat(statements).as(toString()).anyMatch(statement -> statement.contains(right));
    }

    @Override
    public String toString() {
        return rule + ": " + defect;
    }
}
