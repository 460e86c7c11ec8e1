// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.tck.LockBackendTck;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("tools")
class TckCommandTest {

    @Test
    void theReportNamesTheGuaranteesThatTheStatementsTakeAway() {
        assertThat(run("memory:limits", "--rules", "ACQ-6,FEN-5", "--expiry-lag", "2.5s", "--counter-tokens")
                        .out())
                .contains(
                        "lacks exact expiry: a lock may stay taken for 2.5 s",
                        "lacks larger fencing tokens after a loss of data")
                .endsWith("Conforms in the rules that ran within the stated limits.\n");
        assertThat(run("memory:limits", "--expiry-lag", "31").err()).contains("at most 30s");
    }

    @Test
    void aGoodBackendConforms() {
        Output output = run("memory:good", "--rules", "acq-1,REL-2,LIF-1,INP");

        assertThat(output.err()).isEmpty();
        assertThat(output.out())
                .contains("Store     memory:good", "Backend   io.polylock.memory.MemoryLockBackend")
                .contains("passed          ACQ-1   MUST grant a free lock")
                .contains("rules: 8, passed: 8, failed: 0, not verified: 0, feature absent: 0, time: ")
                .endsWith("Conforms in the rules that ran.\n")
                .doesNotContain("\033", "\r");
        assertThat(output.exitCode()).isZero();
    }

    @Test
    void aWrongBackendFailsTheRuleThatItBreaks() {
        Output output = run("careless:x", "--rules", "ACQ-1,REL-2");

        assertThat(output.out())
                .contains("passed          ACQ-1", "failed          REL-2")
                .contains("failed: REL-2 MUST NOT free a lock that another owner token holds", "  Why: ")
                .containsPattern(
                        "expected: <OTHER_OWNER> but was: <HELD>\n {6}at io\\.polylock\\.tck\\.internal\\.rules\\.lease\\.ReleaseRules")
                .endsWith("Does not conform in the rules that ran: 1 rule failed.\n");
        assertThat(output.exitCode()).isEqualTo(1);
    }

    @Test
    void whatIsMissingIsNamedAndNotPassed() {
        Output output = run("careless:x", "--rules", "EXP-4,FEN-1");

        assertThat(output.out())
                .containsPattern("not verified {4}EXP-4 .* \\[needs a backend whose wall clock jumps]")
                .containsPattern("feature absent {2}FEN-1 .* \\[Fencing]")
                .endsWith("Does not conform: no rule was verified.\n");
        assertThat(output.exitCode()).isEqualTo(1);
    }

    @Test
    void aRunWithRulesThatWereNotVerifiedFailsIfItIsStrict() {
        Output lax = run("careless:x", "--rules", "ACQ-1,WAY-1");
        Output strict = run("careless:x", "--rules", "ACQ-1,WAY-1", "--strict");

        assertThat(lax.exitCode()).isZero();
        assertThat(strict.exitCode()).isEqualTo(1);
        assertThat(strict.err()).isEqualTo("failed by --strict: 1 of 2 rules not verified\n");
        assertThat(strict.out())
                .contains("[needs the URL of a single server, with its host and port]")
                .endsWith("the owner check while connections fail: WAY-1.\n")
                .doesNotContain("Conforms");
        assertThat(run("careless:x", "--rules", "ACQ-1", "--strict").exitCode()).isZero();
    }

    @Test
    void aStoreOfOneHostIsNotTestedWithDifferentWallClocks() {
        assertThat(run("careless:x", "--rules", "PRO-7", "--single-host").out())
                .containsPattern("not verified {4}PRO-7 .* \\[needs a store whose clients can run on different hosts]");
    }

    /** A test harness with a method that a URL cannot replace. */
    static class OnVirtualClock extends LockBackendTck {

        private final VirtualClock clock = new VirtualClock();
        private final MemoryStore store = MemoryStore.on(clock);

        @Override
        protected LockBackend createBackend() {
            return MemoryLockBackend.of(store);
        }

        @Override
        protected LockClock clock() {
            return clock;
        }
    }

    @Test
    void aTestHarnessGetsTheReportByRule() {
        Output output = run("--harness", OnVirtualClock.class.getName(), "--rules", "EXP-4,STO-1");

        assertThat(output.out())
                .contains("Store     that of " + OnVirtualClock.class.getName())
                .contains("passed          EXP-4", "[needs killing the store]");
        assertThat(output.exitCode()).isZero();
    }

    @Test
    void aTestHarnessMustBeOneAndTakesNoUrl() {
        assertThat(run("--harness", "java.lang.String").err()).startsWith("--harness must name a subclass");
        assertThat(run("--harness", "com.example.Missing").err()).startsWith("--harness must name a subclass");
        assertThat(run("memory:x", "--harness", "a.B").err()).startsWith("--harness takes no URL");
    }

    @Test
    void aWrongPasswordIsTriedOnlyOnRequest() {
        assertThat(run("login://joe:hush@host", "--rules", "FLT-14").out())
                .containsPattern("not verified {4}FLT-14 .* \\[needs the option --wrong-password]");
        assertThat(run("login://joe:hush@host", "--rules", "FLT-14", "--wrong-password")
                        .out())
                .contains("failed: FLT-14", "expected: <REFUSED> but was: <NOT_APPLIED>")
                .doesNotContain("hush");
        assertThat(run("careless://joe:hush@host", "--rules", "FLT-14", "--wrong-password")
                        .out())
                .contains("[needs a store that checks the password]");
    }

    @Test
    void nastyTextHasNoEffectAndTellsNoSecretInAnyFormat(@TempDir Path directory) throws IOException {
        Path markdown = directory.resolve("report.md");
        Path html = directory.resolve("report.html");
        Output output = run(
                "nasty://joe:hu%20sh@host/?password=hidden",
                "--rules=REL-2", "--markdown=" + markdown, "--html=" + html);

        assertThat(output.exitCode()).isEqualTo(1);
        assertThat(output.out())
                .contains("Store     nasty://joe@host?…", "<script>")
                .doesNotContain("\033");
        assertThat(Files.readString(markdown)).contains("````text\n", "\n````\n");
        assertThat(Files.readString(html)).contains("&lt;script&gt;").doesNotContain("<script", "\033");
        assertThat(Stream.of(output.out(), output.err(), Files.readString(markdown), Files.readString(html)))
                .allSatisfy(text -> assertThat(text).doesNotContain("hu sh", "hu%20sh", "hidden"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            memory:x --nope                        | Unknown option: '--nope'
            --rules ACQ                            | Missing required parameter: 'URL'
            nonsense                               | a lock URL must start with a scheme
            foo://host                             | no backend on the class path opens foo URLs; found: broken,
            memory:x --rules ACQ-999               | there is no rule ACQ-999; groups: ACQ, AQM, ARQ,
            memory:x --rules ACQ,                  | Invalid value for option '--rules': --rules takes groups and rules
            memory:x --slow 0.5                    | --slow must be 1 to 100 but was 0.5
            memory:x --wrong-password              | --wrong-password needs a URL with a password
            memory:x --slow NaN                    | --slow must be 1 to 100 but was NaN
            memory:x --html /no/such/directory/x   | cannot write a report to '/no/such/directory/x'
            memory:x --markdown /                  | cannot write a report to '/'
            memory:x --classpath no.jar            | Invalid value for option '--classpath': there is no 'no.jar'
            memory:x --classpath no/*              | Invalid value for option '--classpath': there is no 'no'
            redis://:hush@a redis://:hush@b        | Unmatched argument at index 1: 'redis:…'
            memory:x --slow redis://a/?pw=hush     | Invalid value for option '--slow': 'redis:…' is not a double
            redis://a:hush@b?x=y                   | unknown option 'x' in a redis URL
            jdbc:oracle:thin:a/hush@b:1521:x       | no backend on the class path opens jdbc URLs; found: broken,
            jdbc:postgresql://a:hush@b/c           | no backend on the class path opens jdbc URLs; found: broken,
            """)
    void aWrongCallGetsOneSentenceAndAHint(String arguments, String sentence) {
        Output output = run(arguments.split(" "));

        assertThat(output.err()).startsWith(sentence).doesNotContain("\tat ", "hush");
        assertThat(output.err().lines().toList()).hasSize(2).last().isEqualTo("Try 'lock-tck-all --help'.");
        assertThat(output.out()).isEmpty();
        assertThat(output.exitCode()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        "redis://:hush@127.0.0.1:1, cannot use redis://127.0.0.1:1: no connection",
        "broken://:hush@host, cannot use broken://host: java.lang.IllegalStateException: no client for"
    })
    void aStoreThatIsNotThereGetsOneSentenceBeforeAnyRule(String url, String sentence) {
        Output output = run(url);

        assertThat(output.err()).startsWith(sentence).doesNotContain("\tat ", "hush");
        assertThat(output.err().lines()).hasSize(1);
        assertThat(output.out()).isEmpty();
        assertThat(output.exitCode()).isEqualTo(2);
    }

    @Test
    void theSubprotocolSelectsTheBackend() throws InterruptedException {
        assertThat(TestedStore.find("jdbc:wrong://host/shop", AdditionalClassPath.NONE)
                        .probe())
                .isEqualTo(WrongLockBackend.class.getName());
    }

    private record Output(int exitCode, String out, String err) {}

    private static Output run(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode = TckMain.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
        return new Output(exitCode, out.toString(), err.toString());
    }
}
