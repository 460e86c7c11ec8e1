// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.variant;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;

/** The conditions of one run of a rule. The annotations of the rule select its variants. */
public record Variant(FreeLock freeLock, LeaseKind leaseKind, CallKind callKind) {

    /** The only variant of a rule without such annotations. */
    public static final Variant FIRST = new Variant(FreeLock.NEW, LeaseKind.EXCLUSIVE, CallKind.BLOCKING);

    public static List<Variant> of(Method rule) {
        List<Variant> variants = new ArrayList<>();
        for (FreeLock freeLock : selected(rule, OnEveryFreeLock.class, FIRST.freeLock)) {
            for (LeaseKind leaseKind : selected(rule, OnEveryKindOfLease.class, FIRST.leaseKind)) {
                for (CallKind callKind : selected(rule, OnEveryKindOfCall.class, FIRST.callKind)) {
                    variants.add(new Variant(freeLock, leaseKind, callKind));
                }
            }
        }
        return variants;
    }

    private static <E extends Enum<E>> List<E> selected(Method rule, Class<? extends Annotation> all, E first) {
        return rule.isAnnotationPresent(all) ? List.of(first.getDeclaringClass().getEnumConstants()) : List.of(first);
    }

    /** Names the conditions in which the variants of a rule differ. */
    public String describe(Method rule) {
        List<String> parts = new ArrayList<>();
        if (rule.isAnnotationPresent(OnEveryFreeLock.class)) {
            parts.add("on " + freeLock);
        }
        if (rule.isAnnotationPresent(OnEveryKindOfLease.class)) {
            parts.add("for " + leaseKind);
        }
        if (rule.isAnnotationPresent(OnEveryKindOfCall.class)) {
            parts.add("with " + callKind);
        }
        return String.join(" ", parts);
    }
}
