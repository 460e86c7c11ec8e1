// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.jdbc.internal.table.LockTable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LockTableTest {

    @ParameterizedTest
    @CsvSource({"polylock, public.polylock", "ops.locks, ops.locks", "_1.order, _1.order"})
    void readsAName(String text, String shown) {
        assertThat(LockTable.of(text)).hasToString(shown);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "a.b.c", "Locks", "1a", "a b", "a\"b", "a;drop", "a.", ".b"})
    void rejectsANameThatNeedsQuotes(String text) {
        assertThatThrownBy(() -> LockTable.of(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("must have the form schema.table");
    }

    @Test
    void theDefinitionContainsTheGivenName() {
        assertThat(TableCreation.statement(LockTable.of("ops.order")))
                .contains("CREATE TABLE IF NOT EXISTS \"ops\".\"order\" (")
                .doesNotContain("public.polylock");
    }
}
