// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.lang.annotation.ElementType.METHOD;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Marks a rule that sends as many requests as the store can answer. It runs alone, because it would make other rules late. */
@Target(METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ResourceLock(RuleGroup.STORE)
@interface SaturatesStore {}
