// SPDX-License-Identifier: Apache-2.0
/**
 * Compares the entities that a session has loaded before the lock with their rows, and updates them. All use of Hibernate's SPI belongs
 * here, behind {@code HibernateSession}. Its classes load only if the application has Hibernate.
 */
@NullMarked
package io.polylock.spring.internal.hibernate;

import org.jspecify.annotations.NullMarked;
