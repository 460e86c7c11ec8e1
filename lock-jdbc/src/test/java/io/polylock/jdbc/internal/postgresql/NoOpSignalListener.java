// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.spi.ReleaseSignals;

/** A listener that ignores its signals. */
final class NoOpSignalListener implements ReleaseSignals.SignalListener {

    @Override
    public void released() {}

    @Override
    public void gap() {}
}
