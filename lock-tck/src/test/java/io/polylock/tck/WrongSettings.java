// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.EngineSettings.Drift;
import io.polylock.engine.internal.common.EngineSettings.Handovers;
import io.polylock.engine.internal.common.EngineSettings.Polling;
import io.polylock.engine.internal.common.EngineSettings.Renewal;
import java.time.Duration;

/** Settings of the engine with wrong values. */
final class WrongSettings {

    private static final EngineSettings CORRECT = EngineSettings.DEFAULTS;

    private WrongSettings() {}

    static EngineSettings drift(int permille, Duration fixed) {
        return with(new Drift(permille, fixed), CORRECT.renewal(), CORRECT.polling(), CORRECT.handovers());
    }

    static EngineSettings renewals(int perTtl) {
        Renewal correct = CORRECT.renewal();
        Renewal wrong = new Renewal(perTtl, 0, correct.retriesPerTtl(), correct.maxRetryDelay(), correct.maxBatch());
        return with(CORRECT.drift(), wrong, CORRECT.polling(), CORRECT.handovers());
    }

    /** Sets all pauses between polls. */
    static EngineSettings polls(Duration each) {
        return with(new Polling(each, each, each, CORRECT.polling().jitter()));
    }

    static EngineSettings safetyPolls(Duration each) {
        Polling correct = CORRECT.polling();
        return with(new Polling(correct.first(), correct.max(), each, correct.jitter()));
    }

    static EngineSettings pollJitter(double fraction) {
        Polling correct = CORRECT.polling();
        return with(new Polling(correct.first(), correct.max(), correct.safety(), fraction));
    }

    static EngineSettings runs(int handovers, Duration time) {
        Handovers correct = CORRECT.handovers();
        Handovers wrong = new Handovers(
                handovers, time, correct.pause(), correct.pauseForNotifiedManager(), correct.shortPausePeriod());
        return with(CORRECT.drift(), CORRECT.renewal(), CORRECT.polling(), wrong);
    }

    private static EngineSettings with(Polling polling) {
        return with(CORRECT.drift(), CORRECT.renewal(), polling, CORRECT.handovers());
    }

    private static EngineSettings with(Drift drift, Renewal renewal, Polling polling, Handovers handovers) {
        return new EngineSettings(drift, renewal, polling, handovers, CORRECT.undo(), CORRECT.threads());
    }
}
