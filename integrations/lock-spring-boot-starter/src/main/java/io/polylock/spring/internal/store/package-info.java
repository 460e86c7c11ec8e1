// SPDX-License-Identifier: Apache-2.0
/**
 * Opens the backend, on {@code polylock.url} or with the settings of a connection of the application, and closes its connections while
 * the application is stopped. A further client library needs a class such as {@code RedisOfApplication} here, and a bean in {@code
 * LockStoreConfiguration}.
 */
@NullMarked
package io.polylock.spring.internal.store;

import org.jspecify.annotations.NullMarked;
