// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.Holder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Help.Ansi;

/** The output of {@code polylock ls}. */
@Tag("tools")
class HolderOutputTest {

    private static final Holder OURS = new Holder(
            "backup",
            "0123456789",
            Optional.of("web-1:4711"),
            Optional.of(Duration.ofMillis(28_700)),
            OptionalLong.of(1_796_082_336_604_407L),
            Optional.of(Duration.ofMinutes(5)));

    /** Written by another program, which may be hostile to terminals. */
    private static final Holder FOREIGN =
            new Holder("a\"\\\033[2Jb", "0123\u009b56789", Optional.empty(), Optional.empty(), OptionalLong.empty());

    @Test
    void theTableHasAlignedColumnsAndNoControlCharacters() {
        assertThat(HolderTable.lines(List.of(OURS, FOREIGN), Ansi.OFF))
                .containsExactly(
                        "LOCK      HOLDER           TOKEN             TIME LEFT  HELD FOR",
                        "backup    web-1:4711       1796082336604407  28 s       5 min",
                        "a\"\\?[2Jb  owner 0123?567…  -                 no end     -");
        assertThat(HolderTable.lines(List.of(), Ansi.OFF)).isEmpty();
    }

    @Test
    void theHeaderIsBoldOnATerminal() {
        assertThat(HolderTable.lines(List.of(OURS), Ansi.ON).toList().get(0)).startsWith("\033[1mLOCK");
    }

    @Test
    void jsonHasNullForWhatIsUnknown() {
        assertThat(HolderJson.lines(List.of(OURS, FOREIGN)).collect(Collectors.joining("\n")))
                .isEqualTo("""
                        [{"lock": "backup", "holder": "web-1:4711", "token": 1796082336604407, "millisLeft": 28700, "millisHeld": 300000},
                         {"lock": "a\\"\\\\\\u001b[2Jb", "holder": null, "token": null, "millisLeft": null, "millisHeld": null}]""");
        assertThat(HolderJson.lines(List.of())).containsExactly("[]");
    }
}
