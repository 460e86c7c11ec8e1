// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Three processes of the application with their locks in Redis. Each fault hits another one. */
final class Services implements AutoCloseable {

    private final Map<Fault, ServiceProcess> processes = new EnumMap<>(Fault.class);

    /** Starts the processes with these further properties, and waits until they are ready. */
    void start(String name, List<String> properties) {
        for (Fault fault : Fault.values()) {
            List<String> own = new ArrayList<>(properties);
            own.add("polylock.ttl=" + fault.ttl().toSeconds() + "s");
            own.add("logging.file.name=target/" + name + "-" + fault + ".log");
            processes.put(fault, ServiceProcess.start(own));
        }
        all().forEach(ServiceProcess::awaitReady);
    }

    List<ServiceProcess> all() {
        return List.copyOf(processes.values());
    }

    ServiceProcess hitBy(Fault fault) {
        return Objects.requireNonNull(processes.get(fault));
    }

    /** Another process than the one that the fault hits. Its TTL is long, so that it cannot lose its locks too. */
    ServiceProcess sparedBy(Fault fault) {
        return hitBy(fault == Fault.FLUSH ? Fault.DELETION : Fault.FLUSH);
    }

    @Override
    public void close() {
        all().forEach(ServiceProcess::close);
    }
}
