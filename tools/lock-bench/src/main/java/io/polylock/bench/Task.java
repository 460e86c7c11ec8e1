// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.io.Serializable;
import java.util.Map;

/** Work for a {@link Client}, which is sent to its JVM. */
interface Task extends Serializable {

    /** Does the work, and returns what it has measured. */
    Map<Metric, Double> run(Client client) throws Exception;
}
