// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.spring.Locked;
import java.util.List;
import java.util.Optional;
import org.aopalliance.intercept.MethodInvocation;

/**
 * The locks that one {@link Locked} annotation names.
 *
 * @param name the fixed part of the lock names; empty if the key is the whole name
 * @param key the variable part
 */
record DeclaredLock(String name, Optional<LockKey> key, LockSettings settings) {

    List<String> namesFor(MethodInvocation call) {
        return key.isPresent() ? key.get().namesFor(call, name.isEmpty() ? "" : name + "/") : List.of(name);
    }

    /** Returns true if a call can get the same lock name from both annotations. */
    boolean overlaps(DeclaredLock other) {
        return (name.equals(other.name) && key.isPresent() == other.key.isPresent())
                || canName(other)
                || other.canName(this);
    }

    /** Returns true if a call can get this lock name from the annotation, as far as its fixed text shows. */
    boolean matches(String lockName) {
        if (name.isEmpty()) {
            return key.flatMap(LockKey::fixedStart).filter(lockName::startsWith).isPresent();
        }
        return key.isPresent() ? lockName.startsWith(name + "/") : lockName.equals(name);
    }

    private boolean canName(DeclaredLock longer) {
        return key.isPresent() && longer.name.startsWith(name + "/");
    }
}
