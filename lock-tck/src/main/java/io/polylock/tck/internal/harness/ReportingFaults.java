// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.NotVerifiedException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Calls the hooks of a test harness, and reports each fault of the store by the name of its hook. Faults of a connection or a pool
 * are not reported, because they end with their client.
 */
public final class ReportingFaults implements FaultInjector {

    private final FaultInjector hooks;
    private final FaultInjector connectionFaults;
    private final Consumer<String> injected;

    public ReportingFaults(Harness harness, Consumer<String> injected) {
        this.hooks = harness.faults().get();
        this.connectionFaults = harness.connectionFaults();
        this.injected = injected;
    }

    @Override
    public void pause() {
        hooks.pause();
        injected.accept("pause");
    }

    @Override
    public void resume() {
        hooks.resume();
    }

    @Override
    public void kill() {
        hooks.kill();
        injected.accept("kill");
    }

    @Override
    public void restart() {
        hooks.restart();
    }

    @Override
    public void restartEmpty() {
        hooks.restartEmpty();
        injected.accept("restartEmpty");
    }

    @Override
    public void forget() {
        hooks.forget();
        injected.accept("forget");
    }

    @Override
    public void flushScripts() {
        hooks.flushScripts();
        injected.accept("flushScripts");
    }

    @Override
    public void jumpClock(Duration offset) {
        hooks.jumpClock(offset);
        injected.accept("jumpClock");
    }

    @Override
    public void age(LockName name, Duration by) {
        hooks.age(name, by);
        injected.accept("age");
    }

    @Override
    public List<FaultInjector.Intervention> foreignValues() {
        return reporting("foreignValues", hooks.foreignValues());
    }

    @Override
    public List<FaultInjector.Intervention> refusals() {
        return reporting("refusals", hooks.refusals());
    }

    private List<FaultInjector.Intervention> reporting(String hook, List<FaultInjector.Intervention> interventions) {
        return interventions.stream()
                .map(each ->
                        new FaultInjector.Intervention(each.what(), each.act().andThen(name -> injected.accept(hook))))
                .toList();
    }

    @Override
    public FaultInjector.Way openWay() {
        try {
            return hooks.openWay();
        } catch (NotVerifiedException unverified) {
            if (HarnessCapability.CONNECTION.isMissingIn(unverified)) {
                return connectionFaults.openWay();
            }
            throw unverified;
        }
    }

    @Override
    public FaultInjector.Pool exhaustPool() {
        return hooks.exhaustPool();
    }

    @Override
    public void heal() {
        connectionFaults.heal();
        hooks.heal();
    }
}
