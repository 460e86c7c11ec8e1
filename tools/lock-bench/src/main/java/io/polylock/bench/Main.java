// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command {@code polylock bench}. */
@Command(
        name = "polylock bench",
        description = {
            "Compares the speed of Polylock and other lock libraries on real servers, which it starts.",
            "",
            "It takes half an hour or more. Run nothing else on the machine."
        },
        mixinStandardHelpOptions = true)
final class Main implements Callable<Integer> {

    private static final int MOST_ROUNDS = 20;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--stores",
            split = ",",
            paramLabel = "NAME",
            description =
                    "The stores to measure: ${COMPLETION-CANDIDATES}; by default all but mysql and mongodb, which need an installed server.")
    private List<StoreType> stores = List.of();

    @Option(
            names = "--workloads",
            split = ",",
            paramLabel = "SET",
            description = "The workloads: ${COMPLETION-CANDIDATES}; all by default. Cost stands for an uncontended lock"
                    + " on loopback, waiting and renewal; blocking, virtual and async for the kinds of busy service.")
    private List<WorkloadSet> workloads = List.of(WorkloadSet.ALL);

    @Option(
            names = "--candidates",
            split = ",",
            paramLabel = "PREFIX",
            description = "Only the candidates whose names in results.tsv begin like this, such as polylock,rlock.")
    private List<String> prefixes = List.of("");

    @Option(
            names = "--url",
            paramLabel = "NAME=URL",
            description =
                    "Use a running store, such as redis=redis://localhost:6379. The benchmark leaves its locks and"
                            + " tables there. PostgreSQL needs the extension pg_stat_statements.")
    private Map<StoreType, String> urls = Map.of();

    @Option(
            names = "--out",
            paramLabel = "DIRECTORY",
            description =
                    "Write results.tsv, results.md and charts to this directory, and keep its results of other stores"
                            + " and workloads; by default the tables are printed.")
    private Optional<Path> out = Optional.empty();

    @Option(
            names = "--rounds",
            paramLabel = "N",
            description = "The number of rounds: 1 to 20; 3 by default, 1 with --quick.")
    private Optional<Integer> rounds = Optional.empty();

    @Option(
            names = "--quick",
            description = "Run everything once and briefly, to see whether it works. The numbers mean little.")
    private boolean quick;

    @Option(
            names = "--permits",
            description =
                    "Instead of the workloads, count the requests of permits on Redis, beside Redisson's semaphore.")
    private boolean permits;

    @Option(
            names = "--calls",
            description =
                    "Instead of the workloads, measure the time and the memory for each of many calls and leases on Redis.")
    private boolean calls;

    @Option(
            names = "--virtual-threads",
            description =
                    "Instead of the workloads, measure the time and the memory of up to 100,000 virtual threads that"
                            + " call at once, by default on redis and postgresql. It follows --stores, --url and --quick.")
    private boolean virtualThreads;

    /**
     * Runs the command and exits.
     *
     * @param arguments see the help of the command
     */
    public static void main(String[] arguments) {
        Logger.getLogger("").setLevel(Level.SEVERE);
        System.exit(new CommandLine(new Main())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        PrintWriter print = Objects.requireNonNull(spec).commandLine().getOut();
        if (permits) {
            PermitRequests.compare(print);
            return 0;
        }
        if (calls) {
            CallCosts.measure(print);
            return 0;
        }
        if (virtualThreads) {
            CrowdRun run = quick ? CrowdRun.QUICK : CrowdRun.FULL;
            return run.measure(storesOr(StoreType.REDIS, StoreType.POSTGRESQL), urls, print) ? 0 : 1;
        }
        Plan plan = plan();
        List<Workload> chosen = workloads.stream()
                .flatMap(set -> set.workloads().stream())
                .distinct()
                .sorted()
                .toList();
        List<Candidate> selected =
                prefixes.stream().flatMap(prefix -> candidates(prefix).stream()).toList();
        Results results = earlierResults();
        boolean failed = false;
        for (StoreType store : storesOr(StoreType.REDIS, StoreType.POSTGRESQL, StoreType.QUORUM)) {
            Results measured = new BenchmarkRun(plan, chosen, Optional.ofNullable(urls.get(store)), print)
                    .run(Candidate.on(store).stream().filter(selected::contains).toList());
            failed |= measured.anyFailed();
            results.merge(measured);
            if (out.isPresent()) {
                Files.write(out.get().resolve("results.tsv"), results.lines());
                Files.write(out.get().resolve("results.md"), new Report(results).lines());
                new ChartWriter(results, out.get()).draw(store);
                print.println("written to " + out.get());
            }
        }
        if (out.isEmpty()) {
            new Report(results).lines().forEach(print::println);
        }
        print.flush();
        return failed ? 1 : 0;
    }

    private Set<StoreType> storesOr(StoreType... defaults) {
        return new TreeSet<>(stores.isEmpty() ? List.of(defaults) : stores);
    }

    private List<Candidate> candidates(String prefix) {
        List<Candidate> found = Stream.of(Candidate.values())
                .filter(each -> each.beginsWith(prefix))
                .toList();
        if (found.isEmpty()) {
            throw new ParameterException(
                    Objects.requireNonNull(spec).commandLine(),
                    "no candidate begins with '" + prefix + "'; the names are " + List.of(Candidate.values()));
        }
        return found;
    }

    private Results earlierResults() throws IOException {
        if (out.isEmpty()) {
            return new Results();
        }
        Path file = Files.createDirectories(out.get()).resolve("results.tsv");
        try {
            return Files.exists(file) ? Results.parse(Files.readAllLines(file)) : new Results();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(Objects.requireNonNull(spec).commandLine(), e.getMessage(), e);
        }
    }

    private Plan plan() {
        Plan plan = quick ? Plan.QUICK : Plan.FULL;
        int wanted = rounds.orElse(plan.rounds());
        if (wanted < 1 || wanted > MOST_ROUNDS) {
            CommandLine line = Objects.requireNonNull(spec).commandLine();
            throw new ParameterException(line, "--rounds must be 1 to " + MOST_ROUNDS + " but was " + wanted);
        }
        return plan.withRounds(wanted);
    }
}
