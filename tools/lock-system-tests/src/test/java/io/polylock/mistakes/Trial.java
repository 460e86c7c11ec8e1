// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** One run of the kit on one design. */
record Trial(Design design, KitRun run) {

    /** Runs the kit on several designs at a time, because its rules mostly wait. */
    static List<Trial> of(List<Design> designs, int atATime, Function<Design, KitRun> kit) throws Exception {
        List<Callable<Trial>> runs = designs.stream()
                .<Callable<Trial>>map(design -> () -> new Trial(design, kit.apply(design)))
                .toList();
        ExecutorService threads = Executors.newFixedThreadPool(atATime);
        try {
            List<Trial> trials = new ArrayList<>();
            for (Future<Trial> run : threads.invokeAll(runs, 20, TimeUnit.MINUTES)) {
                trials.add(run.get());
            }
            trials.forEach(System.out::println);
            return trials;
        } finally {
            threads.shutdownNow();
        }
    }

    static List<Design> repeated(int times, List<Design> designs) {
        return Collections.nCopies(times, designs).stream()
                .flatMap(List::stream)
                .toList();
    }

    boolean namesTheMistake() {
        return run.failedWith(design.hint);
    }

    @Override
    public String toString() {
        return design + ": " + run;
    }
}
