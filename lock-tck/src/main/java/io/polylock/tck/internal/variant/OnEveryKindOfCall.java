// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.variant;

import static java.lang.annotation.ElementType.METHOD;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a rule that runs once for each {@link CallKind}. It gets the kind from {@code RuleGroup.callKind}. */
@Target(METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface OnEveryKindOfCall {}
