// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import static org.springframework.transaction.annotation.Propagation.NOT_SUPPORTED;
import static org.springframework.transaction.annotation.Propagation.REQUIRED;
import static org.springframework.transaction.annotation.Propagation.REQUIRES_NEW;
import static org.springframework.transaction.annotation.Propagation.SUPPORTS;

import java.util.ArrayList;
import java.util.List;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.DefaultTransactionDefinition;

/**
 * The code that calls a locked method.
 *
 * @param scopes the outermost first
 * @param phase when the innermost scope makes the call
 */
record Caller(List<Scope> scopes, Phase phase) {

    /** The first and the second manager have a database each. The other two share the second one. */
    enum Manager {
        FIRST,
        SECOND,
        WITHOUT_SYNCHRONIZATION,
        NO_BEAN
    }

    record Scope(Manager manager, Propagation propagation) {

        TransactionDefinition definition() {
            return new DefaultTransactionDefinition(propagation.value());
        }

        @Override
        public String toString() {
            return manager + " " + propagation;
        }
    }

    enum Phase {
        BODY,
        BEFORE_COMMIT,
        BEFORE_COMPLETION,
        AFTER_COMMIT,
        AFTER_COMPLETION,
        BEFORE_ROLLBACK,
        AFTER_ROLLBACK;

        boolean isAfterEnd() {
            return this == AFTER_COMMIT || this == AFTER_COMPLETION || this == AFTER_ROLLBACK;
        }

        boolean needsRollback() {
            return this == BEFORE_ROLLBACK || this == AFTER_ROLLBACK;
        }
    }

    static final Caller NONE = new Caller(List.of(), Phase.BODY);

    private static final Scope FIRST = new Scope(Manager.FIRST, REQUIRED);
    private static final Scope SECOND = new Scope(Manager.SECOND, REQUIRED);

    static final Caller TRANSACTION = new Caller(List.of(FIRST), Phase.BODY);

    /** Those that reactive transaction managers have too. */
    static List<Caller> common() {
        List<Caller> all = inEachPhase(List.of(
                List.of(FIRST),
                List.of(new Scope(Manager.FIRST, SUPPORTS)),
                List.of(SECOND),
                List.of(FIRST, SECOND),
                List.of(SECOND, FIRST),
                List.of(FIRST, new Scope(Manager.FIRST, REQUIRES_NEW)),
                List.of(FIRST, new Scope(Manager.FIRST, NOT_SUPPORTED)),
                List.of(FIRST, SECOND, new Scope(Manager.SECOND, NOT_SUPPORTED))));
        all.add(0, NONE);
        return all;
    }

    static List<Caller> blocking() {
        Scope noBean = new Scope(Manager.NO_BEAN, REQUIRED);
        Scope silent = new Scope(Manager.WITHOUT_SYNCHRONIZATION, REQUIRED);
        List<Caller> all = common();
        all.addAll(inEachPhase(
                List.of(List.of(noBean), List.of(noBean, FIRST), List.of(FIRST, noBean), List.of(silent, FIRST))));
        all.add(new Caller(List.of(silent), Phase.BODY));
        all.add(new Caller(List.of(FIRST, silent), Phase.BODY));
        return all;
    }

    private static List<Caller> inEachPhase(List<List<Scope>> stacks) {
        List<Caller> all = new ArrayList<>();
        for (List<Scope> scopes : stacks) {
            for (Phase phase : Phase.values()) {
                all.add(new Caller(scopes, phase));
            }
        }
        return all;
    }

    boolean uses(Manager manager) {
        return scopes.stream().anyMatch(scope -> scope.manager() == manager);
    }

    boolean usesOnly(Manager manager) {
        return scopes.stream().allMatch(scope -> scope.manager() == manager);
    }

    @Override
    public String toString() {
        return scopes + " " + phase;
    }
}
