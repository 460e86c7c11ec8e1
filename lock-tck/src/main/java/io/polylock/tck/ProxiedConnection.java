// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.LockBackend;

/** The path of one client to the store through its own proxy. */
record ProxiedConnection(FaultProxy proxy, LockBackend backend) implements FaultInjector.Way {

    @Override
    public void cut() {
        proxy.cut();
    }

    @Override
    public void cutNextReply() {
        proxy.cutNextReply();
    }

    @Override
    public void loseNextReply() {
        proxy.loseNextReply();
    }

    @Override
    public void holdNextRequest() {
        proxy.holdNextRequest();
    }

    @Override
    public FaultInjector.HeldMessage holdMessage(int number) {
        return proxy.holdMessage(number);
    }

    @Override
    public void holdNextReply() {
        proxy.holdNextReply();
    }

    @Override
    public void letGo() {
        proxy.letGo();
    }

    @Override
    public int connections() {
        return proxy.connections();
    }

    @Override
    public void close() {
        proxy.close();
    }
}
