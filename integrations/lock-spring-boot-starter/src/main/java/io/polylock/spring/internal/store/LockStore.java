// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import io.polylock.spi.LockBackend;
import io.polylock.spring.internal.support.PolylockProperties;
import java.util.List;
import java.util.function.Supplier;

/**
 * A store that the application is connected to, and that could keep its locks.
 *
 * @param kind the value of {@code polylock.store} that selects it
 * @param description the connection and the module that uses it, for messages
 * @param connections the types of the beans that must stay open for as long as the manager
 * @param backend opens the backend on that connection
 */
public record LockStore(
        PolylockProperties.Store kind, String description, List<Class<?>> connections, Supplier<LockBackend> backend) {}
