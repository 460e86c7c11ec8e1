// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockBackendException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.function.Executable;
import org.junit.platform.commons.support.ReflectionSupport;
import org.opentest4j.TestAbortedException;

/**
 * Runs each {@link Variant} of a rule, and repeats it if an observation came too late. If a feature is absent, the first
 * variant skips the rule, and any other variant is left out.
 *
 * <ol>
 *   <li>Every failure of the rule is final, however busy the machine was.
 *   <li>After a {@link TooLateException} the rule runs again, with new clients, a healed store and longer TTLs. Each repetition is
 *       logged and published as a report entry.
 *   <li>A rule is not verified if all attempts were too late.
 * </ol>
 *
 * <p>An attempt is too late if an observation came after its deadline, if a request used up a short time limit, if a
 * long one ended while the JVM was paused for a second, or if background work was late while threads waited for a processor.
 * On a machine that was not stalled, late background work fails the rule. Each repetition doubles the TTLs that the rule
 * may choose, up to eight times their length.
 *
 * <p>Three things are not reported as repetitions:
 *
 * <ul>
 *   <li>A request that prepares a lock with a short TTL is sent again if it used up that TTL.
 *   <li>In EXC-2, a request that fails after at least half of its time limit counts as a lost race, because a backend
 *       may divide the limit.
 *   <li>The rules that test many moments around an expiry (REL-9, REL-10, REN-3, REN-8, REN-9, HON-8) check all
 *       samples, but need only some of them in time.
 * </ul>
 */
final class RuleAttempts implements InvocationInterceptor {

    static final int MOST_ATTEMPTS = 8;

    /** The configuration parameter that makes a rule fail if all attempts were too late. */
    static final String FAIL_IF_LATE = "polylock.tck.failIfLate";

    private static final System.Logger LOG = System.getLogger("io.polylock.tck");

    RuleAttempts() {}

    @Override
    public void interceptTestMethod(
            Invocation<Void> once, ReflectiveInvocationContext<Method> rule, ExtensionContext context)
            throws Throwable {

        RuleGroup group = (RuleGroup) rule.getTarget().orElseThrow();
        AtomicBoolean proceeded = new AtomicBoolean();
        Executable test = () -> {
            if (proceeded.getAndSet(true)) { // JUnit lets an invocation proceed only once
                ReflectionSupport.invokeMethod(
                        rule.getExecutable(), group, rule.getArguments().toArray());
            } else {
                once.proceed();
            }
        };
        FaultHistory history = FaultHistory.of(context);
        group.environment().reportFaultsTo(fault -> history.add(fault, id(context)));
        List<Variant> variants = Variant.of(rule.getExecutable());

        List<TooLateException> neverInTime = new ArrayList<>();
        for (Variant variant : variants) {
            try {
                repeatWhileLate(test, group.environment(), variant, context);
            } catch (TooLateException late) {
                neverInTime.add(late); // the next variant may still show a violation
            } catch (TestAbortedException skipped) {
                if (!(skipped instanceof FeatureAbsentException) || variant.equals(Variant.FIRST)) {
                    throw skipped;
                }
            } catch (Throwable failure) {
                if (variants.size() > 1) {
                    failure.addSuppressed(new RuleContext("the rule ran " + variant.describe(rule.getExecutable())));
                }
                history.describe().map(RuleContext::new).ifPresent(failure::addSuppressed);
                throw failure;
            }
        }
        if (!neverInTime.isEmpty()) {
            endUnverified(neverInTime.get(0), context);
        }
    }

    private static void repeatWhileLate(
            Executable test, TckEnvironment environment, Variant variant, ExtensionContext context) throws Throwable {
        for (int attempt = 1; ; attempt++) {
            environment.beginAttempt(attempt, variant);
            try {
                execute(test, environment.time());
                return;
            } catch (TooLateException late) {
                if (attempt == MOST_ATTEMPTS) {
                    throw late;
                }
                String reason = String.valueOf(late.getMessage());
                context.publishReportEntry(LockBackendTck.REPEATED, reason);
                LOG.log(System.Logger.Level.WARNING, "repeated: " + id(context) + ", because " + reason);
            }
        }
    }

    private static void execute(Executable test, TestTime time) throws Throwable {
        try {
            test.execute();
        } catch (LockBackendException failure) {
            time.requireNoPauseIfUnanswered(failure);
            throw failure;
        }
    }

    private static void endUnverified(TooLateException last, ExtensionContext context) {
        NotVerifiedException unverified = new NotVerifiedException(last);
        if (context.getConfigurationParameter(FAIL_IF_LATE, Boolean::parseBoolean)
                .orElse(false)) {
            throw new AssertionError(unverified.getMessage(), last);
        }
        throw unverified;
    }

    private static String id(ExtensionContext rule) {
        return rule.getDisplayName().split(" ", 2)[0];
    }
}
