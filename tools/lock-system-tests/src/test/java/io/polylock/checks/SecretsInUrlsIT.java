// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackendFactory;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.TreeSet;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Tries typical mistakes in the URLs of all backends, and checks that no message shows the password. */
@Tag("gate")
class SecretsInUrlsIT {

    private static final String SECRET = "hunter2secret";
    private static final String CLOSED = "127.0.0.1:1";

    /** The secret between characters that have a meaning in a URL. */
    private static final List<String> PASSWORDS = Stream.of(
                    "S", "S@x", "x@S", "x/S", "x?S", "x#S", "x:S", "x%%S", "x S", "x&S", "x&S=1", "x[S]", "x,S", "S\\n",
                    "1/S", "x;S", "x+S", "x|S", "x\"S", "{S}")
            .map(text -> text.replace("S", SECRET))
            .toList();

    /** Correct and wrong ways to write a login into a URL; %1 is the scheme, %2 the password. */
    private static final List<String> FORMS = List.of(
            "%1://user:%2@" + CLOSED,
            "%1://user:%2@" + CLOSED + "/shop",
            "%1://:%2@" + CLOSED + "/0",
            "%1://%2@" + CLOSED,
            "%1://user:%2:" + CLOSED,
            "%1://user@%2@" + CLOSED,
            "%1://user:%2@" + CLOSED + ":1",
            "%1://user:%2@127.0.0.1:99999",
            "%1://user:%2@" + CLOSED + ",user:%2@" + CLOSED,
            "%1://" + CLOSED + "?password=%2",
            "%1://" + CLOSED + "?pasword=%2",
            "%1://" + CLOSED + "/shop?user=user&password=%2",
            "%1://" + CLOSED + "/%2",
            "%1://" + CLOSED + "?%2",
            "%1://" + CLOSED + " %2",
            "%1:user:%2@" + CLOSED,
            "%1:user/%2@" + CLOSED,
            "%1//user:%2@" + CLOSED,
            "user:%2@" + CLOSED,
            "-u %1://user:%2@" + CLOSED,
            "URL=%1://user:%2@" + CLOSED,
            "\"%1://user:%2@" + CLOSED + "\"",
            "%1:%1://user:%2@" + CLOSED,
            "%1:///user:%2@" + CLOSED);

    @TestFactory
    Stream<DynamicTest> noMistakeShowsThePassword() {
        TreeSet<String> schemes = new TreeSet<>(List.of(
                "jdbc:postgresql",
                "jdbc:postgres",
                "jdbc:sqlserver",
                "jdbc:oracle:thin",
                "postgres",
                "postgresql",
                "http",
                "jdbc:redis"));
        ServiceLoader.load(LockBackendFactory.class).forEach(factory -> schemes.addAll(factory.schemes()));
        return tests(schemes.stream());
    }

    /** Without the drivers, these URLs are refused before a driver reads them. */
    @Tag("mysql")
    @TestFactory
    Stream<DynamicTest> noMistakeShowsThePasswordWithTheDriversOfMySql() {
        return tests(Stream.of("jdbc:mysql", "jdbc:mariadb", "jdbc:mariadb:sequential"));
    }

    private static Stream<DynamicTest> tests(Stream<String> schemes) {
        return schemes.map(scheme ->
                DynamicTest.dynamicTest(scheme, () -> assertThat(leaks(scheme)).isEmpty()));
    }

    /** The URLs whose messages show the secret, with these messages. */
    private static List<String> leaks(String scheme) {
        List<String> leaks = new ArrayList<>();
        for (String form : FORMS) {
            for (String password : PASSWORDS) {
                boolean isMongoDb = scheme.startsWith("mongodb");
                if ((scheme.endsWith("sentinel") || isMongoDb) && form.endsWith("/%2")) {
                    continue; // this is the name of the service or of the database, which messages may show
                }
                if (isMongoDb && form.endsWith(" %2") && password.endsWith("@" + SECRET)) {
                    continue; // this is the host of a URL without a database, which the refusal shows
                }
                String url = form.replace("%1", scheme).replace("%2", password);
                if (wouldConnectElsewhere(url)) {
                    continue;
                }
                String shown = shownBy(url);
                if (shown.contains(SECRET)) {
                    leaks.add(url + "\n    "
                            + shown.lines()
                                    .filter(line -> line.contains(SECRET))
                                    .findFirst()
                                    .orElseThrow());
                }
            }
        }
        return leaks;
    }

    /** The driver of MongoDB connects as soon as it is opened, so a URL with a database must not lead to another host. */
    private static boolean wouldConnectElsewhere(String url) {
        try {
            BackendUrl read = BackendUrl.parse(url);
            return read.scheme().startsWith("mongodb")
                    && !read.path().isEmpty()
                    && !read.hosts().isEmpty()
                    && !leadsToClosedPort(url);
        } catch (IllegalArgumentException refusedBeforeAnyBackend) {
            return false;
        }
    }

    /** Everything that an application or its log can show for a URL. */
    private static String shownBy(String url) {
        StringWriter text = new StringWriter();
        PrintWriter shown = new PrintWriter(text, true);
        Logger root = Logger.getLogger("");
        Handler log = new Handler() {
            @Override
            public void publish(LogRecord line) {
                shown.println(new SimpleFormatter().format(line));
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        };
        log.setLevel(Level.ALL);
        root.addHandler(log);
        try (LockManager locks = LockManager.open(
                url,
                ManagerOptions.DEFAULTS
                        .withAnswerWithin(Duration.ofMillis(100))
                        .withConnectWithin(Duration.ZERO)
                        .withCloseGrace(Duration.ZERO))) {
            if (leadsToClosedPort(url)) {
                locks.lock("orders/42").tryAcquire();
            }
        } catch (IllegalArgumentException | LockException e) {
            e.printStackTrace(shown);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            root.removeHandler(log);
        }
        return text.toString();
    }

    /**
     * Returns true if the URL leads to a closed local port. A wrong URL may lead to any host, and the test must not
     * connect to others.
     */
    private static boolean leadsToClosedPort(String url) {
        if (url.startsWith("jdbc:mysql://" + CLOSED + "/shop?")
                || url.startsWith("jdbc:mariadb://" + CLOSED + "/shop?")) {
            return true;
        }
        BackendUrl read = BackendUrl.parse(url);
        return !read.hosts().isEmpty()
                && read.hosts().stream().allMatch(host -> host.toString().equals(CLOSED));
    }
}
