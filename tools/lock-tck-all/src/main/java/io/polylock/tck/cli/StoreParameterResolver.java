// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.util.Objects;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.engine.support.store.Namespace;
import org.junit.platform.launcher.LauncherSession;

/** Passes the store to the constructor of {@link CommandTck}. */
final class StoreParameterResolver implements ParameterResolver {

    StoreParameterResolver() {}

    /** Sets the store for a launcher session. */
    static void put(LauncherSession session, CommandTck.Subject store) {
        session.getStore().put(Namespace.create(StoreParameterResolver.class), CommandTck.Subject.class, store);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == CommandTck.Subject.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return Objects.requireNonNull(context.getStore(
                        ExtensionContext.StoreScope.LAUNCHER_SESSION,
                        ExtensionContext.Namespace.create(StoreParameterResolver.class))
                .get(CommandTck.Subject.class, CommandTck.Subject.class));
    }
}
