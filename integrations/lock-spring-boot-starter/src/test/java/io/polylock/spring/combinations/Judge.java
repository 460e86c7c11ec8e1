// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.spring.Warnings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.util.ReflectionTestUtils;

/** The one check of all combinations: nothing reaches a store after the release unless the starter has refused or warned, and the lock gets free. */
final class Judge implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final Pattern AFTER_THE_METHOD =
            Pattern.compile("work that runs later|has changed entities outside");

    /** What a combination accepts. */
    enum Demand {
        /** The rule, and no refusal or warning of any kind. */
        SILENCE,
        /** The rule, no refusal, and no warning of an early release. */
        RULE,
        /** The rule, a refusal or a warning. */
        RULE_OR_WARNING
    }

    private final ConfigurableApplicationContext context;
    private final Warnings log;
    private final List<String> faults = new ArrayList<>();
    private volatile Journal journal;
    private int combinations;
    private int written;
    private int warned;
    private int refused;
    private int fenced;

    Judge(Class<?> configuration, String... properties) {
        context = new SpringApplicationBuilder(configuration)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.main.log-startup-info=false",
                        "logging.level.org.springframework.transaction=off",
                        "logging.level.reactor=off",
                        "polylock.url=memory:" + configuration.getName(),
                        "polylock.answer-within=30s")
                .properties(properties)
                .initializers(
                        starting -> starting.getBeanFactory().registerSingleton("journals", (Journals) this::journal))
                .run();
        journal = new Journal(context.getBean(LockManager.class));
        log = new Warnings();
    }

    /** Gives the stores the journal of the current call. */
    interface Journals {
        Journal current();
    }

    private Journal journal() {
        return journal;
    }

    ConfigurableApplicationContext context() {
        return context;
    }

    /** @param call returns when all its steps are recorded */
    void judge(String combination, Demand demand, Consumer<Journal> call) {
        journal = new Journal(context.getBean(LockManager.class));
        forgetWarnings();
        call.accept(journal);
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!journal.isFree()) {
            assertThat(deadline - System.nanoTime())
                    .as("time for the release in " + combination)
                    .isPositive();
            LockSupport.parkNanos(50_000);
        }
        List<String> refusals = journal.refusals();
        List<String> warnings = warningsWith("release its lock");
        List<Journal.Entry> entries = journal.entries();
        combinations++;
        written += entries.isEmpty() ? 0 : 1;
        warned += warnings.isEmpty() ? 0 : 1;
        refused += refusals.isEmpty() ? 0 : 1;
        // A refusal after the method cannot stop the work that its result hides, or undo a change of an entity.
        boolean isTooLate = refusals.stream().anyMatch(AFTER_THE_METHOD.asPredicate());
        if (warnings.isEmpty()
                && !isTooLate
                && entries.stream().anyMatch(entry -> entry.lock() == Journal.Lock.RELEASED)) {
            faults.add(combination + " released early: " + entries + refusals);
        } else if (!refusals.isEmpty() && demand != Demand.RULE_OR_WARNING) {
            faults.add(combination + " was refused without need: " + refusals);
        } else if (!warnings.isEmpty() && demand == Demand.RULE) {
            faults.add(combination + " only warned: " + warnings);
        } else if (demand == Demand.SILENCE && !log.messages().isEmpty()) {
            faults.add(combination + " warned without need: " + log.messages());
        } else if (journal.hasUnfencedWrite()
                && (demand != Demand.RULE_OR_WARNING
                        || warningsWith("polylock.fence").isEmpty())) {
            faults.add(combination + " wrote without the fence: " + entries);
        }
        fenced += journal.hasFencedWrite() ? 1 : 0;
    }

    List<String> warningsWith(String text) {
        return log.messages().stream().filter(message -> message.contains(text)).toList();
    }

    /** The starter logs a warning once, but it must excuse only the call that has caused it. */
    void forgetWarnings() {
        log.clear();
        if (context.containsBean("polylockStaleData")) {
            Object warnings = ReflectionTestUtils.getField(context.getBean("polylockStaleData"), "warnings");
            Object logged = ReflectionTestUtils.getField(Objects.requireNonNull(warnings), "logged");
            ((Set<?>) Objects.requireNonNull(logged)).clear();
        }
    }

    void requireNoFault() {
        String figures = combinations + " combinations, " + written + " with writes, " + warned + " with a warning, "
                + refused + " refused, " + fenced + " behind the fence, " + faults.size() + " wrong";
        System.out.println(figures);
        faults.forEach(System.out::println);
        assertThat(faults.stream().limit(10)).as(figures).isEmpty();
        assertThat(written).as(figures).isGreaterThan(combinations / 3);
        if (context.getEnvironment().containsProperty("polylock.fence")) {
            assertThat(fenced).as(figures).isGreaterThan(combinations / 4);
        }
    }

    @Override
    public void close() {
        log.close();
        context.close();
    }
}
