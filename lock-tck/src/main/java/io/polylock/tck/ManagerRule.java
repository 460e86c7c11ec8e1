// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.lang.annotation.ElementType.METHOD;
import static java.lang.annotation.ElementType.TYPE;

import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/** Marks a rule that opens a manager in this JVM and starts no process, or a group of such rules. */
@Inherited
@Target({METHOD, TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Tag("manager-rule")
@interface ManagerRule {}
