// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Refuses a JUnit that is too old, on which each rule would fail with a linkage error. */
public final class JUnitVersion implements BeforeAllCallback {

    /** Looks for a method that JUnit 6 has added, because a merged jar does not have the manifest with its version. */
    @Override
    public void beforeAll(ExtensionContext context) {
        if (Stream.of(ExtensionContext.Store.class.getMethods())
                .noneMatch(method -> method.getName().equals("computeIfAbsent"))) {
            throw new IllegalStateException(
                    "the test kit needs JUnit 6.0 or newer; import such a version of org.junit:junit-bom");
        }
    }
}
