// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.conditions.ArchConditions.be;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.polylock.memory.MemoryLockBackendFactory;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The arrows between the modules, and what may be public, for the main classes of all modules. */
class ArchitectureTest {

    private static final String[] API = {"io.polylock", "io.polylock.spi", "io.polylock.internal"};
    private static final String[] API_AND_ENGINE =
            and(API, "io.polylock.engine..", "io.polylock.spi.support", "io.polylock.memory");
    private static final String[] TOOLS = {
        "io.polylock.cli..", "io.polylock.command..", "io.polylock.servers..", "io.polylock.tck.cli.."
    };
    private static final String GUARDED_BY = "com.google.errorprone.annotations.concurrent";
    private static final String REDIS_SUPPORT = "io.polylock.redissupport..";
    private static final String KIT = "io.polylock.tck";
    private static final String SHARED_BY_BACKENDS = "io.polylock.engine.internal.support..";

    /** The client libraries of each backend, by its package. */
    private static final Map<String, List<String>> CLIENTS = Map.of(
            "io.polylock.redis",
                    List.of(REDIS_SUPPORT, "redis.clients.jedis..", "org.apache.commons.pool2..", "javax.net.ssl.."),
            "io.polylock.redisson", List.of(REDIS_SUPPORT, "org.redisson..", "io.netty..", "javax.net.ssl.."),
            "io.polylock.redlock", List.of(),
            "io.polylock.mongodb", List.of("com.mongodb..", "org.bson.."),
            "io.polylock.jdbc",
                    List.of("org.jdbi..", "com.zaxxer.hikari..", "javax.sql..", "javax.net.ssl..", "org.postgresql.."));

    private static final JavaClasses MAIN = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.polylock");

    /** Types that reject writes of an outdated holder. They belong to the store with the data, not to the one with the lock. */
    private static final Set<String> PROTECTED_SIDE = Set.of(
            "io.polylock.redis.FencedWrites",
            "io.polylock.jdbc.FencedRows",
            "io.polylock.jdbc.Fence",
            "io.polylock.jdbc.FencedTransactions",
            "io.polylock.jdbc.ClaimRefusedException");

    /** Types for the status of nodes, which only a quorum has. */
    private static final Set<String> NODE_STATUS =
            Set.of("io.polylock.redlock.NodeStatus", "io.polylock.redlock.RedlockListener");

    /** The types that Redisson offers to applications. Any release may change its other types. */
    private static final Pattern REDISSON_API = Pattern.compile(
            "org\\.redisson\\.((api|config|client\\.codec)\\..*|.*Exception|client\\.(Default)?NettyHook)");

    private static final Pattern THREADS_AND_TIME = Pattern.compile(
            "java\\.lang\\.(Thread\\.<init>|System\\.nanoTime)|java\\.util\\.Timer|.*\\.DaemonThreads\\."
                    + "|java\\.util\\.concurrent\\.(Executors\\.new|\\w*Pool(Executor)?\\.<init>|locks\\.LockSupport)");

    @Test
    void theApiNeedsTheJdkAlone() {
        classes()
                .that()
                .resideInAnyPackage(API)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(and(API, "java..", "org.jspecify..", "kotlin.internal.."))
                .check(MAIN);
    }

    @Test
    void theApiStaysSmall() {
        assertThat(mainSourcesOf("lock-api").flatMap(ArchitectureTest::lines).count())
                .isBetween(1L, 3_999L);
    }

    @Test
    void theEngineNeedsTheApiAndTheJdkAlone() {
        classes()
                .that()
                .resideInAnyPackage(API_AND_ENGINE)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        and(API_AND_ENGINE, "java..", "jdk.jfr..", "org.jspecify..", GUARDED_BY, "kotlin.internal.."))
                .check(MAIN);
    }

    /** Only the hints for a missing module or a mistyped URL, and the check of versions, name a store. */
    @Test
    void theApiAndTheEngineKnowNoStore() {
        Pattern store = Pattern.compile("(?i)redis|valkey|postgres|mysql|mongo|\\blua");
        assertThat(Stream.concat(mainSourcesOf("lock-api"), mainSourcesOf("lock-engine"))
                        .filter(file -> lines(file)
                                .filter(line -> !line.matches("\\s*[/*].*"))
                                .anyMatch(store.asPredicate()))
                        .map(file -> file.getFileName().toString()))
                .containsOnly("BackendUrl.java", "Discovery.java", "ForeignUrlHints.java", "ModuleVersions.java");
    }

    @Test
    void theSharedCodeOfTheRedisBackendsKnowsNoClient() {
        classes()
                .that()
                .resideInAPackage(REDIS_SUPPORT)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        REDIS_SUPPORT,
                        "io.polylock",
                        "io.polylock.spi..",
                        "io.polylock.internal",
                        SHARED_BY_BACKENDS,
                        "java..",
                        "org.jspecify..")
                .check(MAIN);
    }

    @Test
    void theRulesOfTheKitDoNotKnowTheClassThatListsThem() throws IOException {
        // The sources are read, because the compiler copies a constant without a trace of its class.
        try (Stream<Path> files = Files.walk(
                Path.of(System.getProperty("polylock.root"), "lock-tck/src/main/java/io/polylock/tck/internal"))) {
            assertThat(files.filter(Files::isRegularFile)
                            .filter(file ->
                                    lines(file).anyMatch(line -> line.matches("\\s+[^\\s/*].*LockBackendTck.*"))))
                    .isEmpty();
        }
    }

    @Test
    void onlyTwoClassesTouchTheFlightRecorderBecauseAJvmMayLackIt() {
        noClasses()
                .that()
                .haveNameNotMatching("io\\.polylock\\.engine\\.internal\\.event\\.Jfr(Events|Writer)(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("jdk.jfr..")
                .check(MAIN);
    }

    @Test
    void aBackendKnowsTheApiTheSpiAndItsClientLibraryAlone() {
        assertThat(backends()).isNotEmpty();
        for (LockBackendFactory backend : backends()) {
            String itself = backend.getClass().getPackageName();
            assertThat(CLIENTS)
                    .as("this test must know the client library of each backend")
                    .containsKey(itself);
            String[] allowed = and(
                    CLIENTS.getOrDefault(itself, List.of()).toArray(String[]::new),
                    itself + "..",
                    "io.polylock",
                    "io.polylock.spi..",
                    "io.polylock.internal",
                    SHARED_BY_BACKENDS,
                    "io.polylock.engine.internal.integration", // for the fence
                    GUARDED_BY,
                    "java..",
                    "org.jspecify..");
            classes()
                    .that()
                    .resideInAPackage(itself + "..")
                    .should()
                    .onlyDependOnClassesThat()
                    .resideInAnyPackage(allowed)
                    .check(MAIN);
        }
    }

    @Test
    void onlyTheEngineAndTheBackendsUseTheInternalsOfTheEngine() {
        noClasses()
                .that()
                .resideOutsideOfPackages(and(and(API_AND_ENGINE, REDIS_SUPPORT), backendPackages()))
                .should()
                .dependOnClassesThat(describe(
                        "are internal, except for the package for integrations",
                        type -> type.getName().startsWith("io.polylock.engine.internal.")
                                && !type.getPackageName().equals("io.polylock.engine.internal.integration")))
                .check(MAIN);
    }

    @Test
    void theModelForOtherAuthorsUsesOnlyThePublicApi() {
        noClasses()
                .that()
                .resideInAPackage("io.polylock.mongodb..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("..internal..")
                .check(MAIN);
    }

    /** Redisson demands an ExecutorService for the client that the backend creates. */
    @Test
    void backendsTakeThreadsAndTimeFromOneOwner() {
        noClasses()
                .that()
                .resideInAnyPackage(backendPackages())
                .and()
                .doNotHaveSimpleName("OwnedRedissonClient")
                .should()
                .accessTargetWhere(describe(
                        "a method that creates a thread, parks one or reads the clock",
                        access -> THREADS_AND_TIME
                                .matcher(access.getTarget().getFullName())
                                .lookingAt()))
                .check(MAIN);
    }

    @Test
    void aBackendShowsItsBackendItsFactoryAndItsOptionsAlone() {
        for (LockBackendFactory backend : backends()) {
            classes()
                    .that()
                    .resideInAPackage(backend.getClass().getPackageName())
                    .and()
                    .arePublic()
                    .and()
                    .areTopLevelClasses()
                    .should(be(describe(
                            "a backend, a factory, a record named ...Options, for protected data, or for the status of nodes",
                            shown -> shown.isAssignableTo(LockBackend.class)
                                    || shown.isAssignableTo(LockBackendFactory.class)
                                    || (shown.isRecord()
                                            && shown.getSimpleName().endsWith("Options"))
                                    || PROTECTED_SIDE.contains(shown.getName())
                                    || NODE_STATUS.contains(shown.getName()))))
                    .check(MAIN);
        }
    }

    @Test
    void nobodyCanExtendAPublicClassButTheKits() {
        DescribedPredicate<JavaClass> closed = describe(
                "final, sealed, an interface, or abstract in the kit",
                shown -> shown.isInterface()
                        || shown.getModifiers().contains(JavaModifier.FINAL)
                        || shown.reflect().isSealed()
                        || shown.isEnum() // its constants may have bodies, but nobody else can
                        || ((shown.getPackageName().equals(KIT)
                                        || shown.getPackageName().startsWith(KIT + ".internal."))
                                && shown.getModifiers().contains(JavaModifier.ABSTRACT)));
        // Spring proxies a manager by a subclass.
        classes()
                .that()
                .arePublic()
                .and()
                .doNotHaveSimpleName("DefaultLockManager")
                .should(be(closed))
                .check(MAIN);
    }

    /** Each of them warns or throws if another version lacks the member. Add none. */
    @Test
    void onlyListedClassesUsePrivateMembersOfOtherLibraries() {
        Pattern opening = Pattern.compile(
                "\\.(set|trySet|make)Accessible|DirectFieldAccessor|privateLookupIn|PrivateMembers\\.read");
        Stream<String> users = MAIN.stream()
                .filter(type -> type.getAccessesFromSelf().stream()
                        .anyMatch(access -> opening.matcher(access.getTarget().getFullName())
                                .find()))
                .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""));

        assertThat(users)
                .containsOnly(
                        "DriverValue",
                        "DruidPool",
                        "ForkedShell",
                        "KeyPart", // reads whichever fields the key of an application has, and relies on none
                        "LateWork",
                        "LoadedCollection",
                        "MongoEventLoops",
                        "MongoOfApplication",
                        "MongoSnapshots",
                        "PrivateMembers",
                        "RedisOfApplication",
                        "RedissonOfApplication",
                        "RememberedMaster",
                        "RunningQuery", // Hibernate has no method from a load to its query; without the fields a call
                        // is refused
                        "SharedCaches",
                        "SpringTransactions");
    }

    @Test
    void onlyListedClassesUseTheInternalsOfRedisson() {
        Stream<String> users = MAIN.stream()
                .filter(type ->
                        type.getDirectDependenciesFromSelf().stream().anyMatch(ArchitectureTest::isOnRedissonInternals))
                .map(type -> type.getName().replaceFirst("\\$.*", ""));

        assertThat(users)
                .containsOnly(
                        "io.polylock.redisson.internal.client.BrokenConnections",
                        "io.polylock.redisson.internal.client.RedissonInternals",
                        "io.polylock.redisson.internal.client.RememberedMaster",
                        "io.polylock.redisson.internal.client.TopologyQueries",
                        "io.polylock.redisson.internal.config.HandshakeMonitor",
                        "io.polylock.redisson.internal.config.ServerAddresses",
                        "io.polylock.spring.internal.store.RedissonOfApplication");
    }

    private static boolean isOnRedissonInternals(Dependency dependency) {
        String target = dependency.getTargetClass().getBaseComponentType().getName();
        return target.startsWith("org.redisson.")
                && !REDISSON_API.matcher(target).matches()
                && !dependency.getDescription().contains("<org.redisson.Redisson.create(");
    }

    @Test
    void onlyToolsAndTheSummaryOfTheKitPrint() {
        DescribedPredicate<JavaClass> system = describe("System", owner -> owner.isEquivalentTo(System.class));
        noClasses()
                .that()
                .resideOutsideOfPackages(TOOLS)
                .and()
                .doNotHaveFullyQualifiedName(KIT + ".internal.harness.RunSummary")
                .should()
                .accessFieldWhere(describe(
                        "System.out or System.err",
                        access -> system.test(access.getTargetOwner())
                                && List.of("out", "err").contains(access.getName())))
                .check(MAIN);
    }

    @Test
    void noLibraryCodeSleepsOrReadsTheWallClockInMilliseconds() {
        noClasses()
                .that()
                .resideOutsideOfPackages(and(TOOLS, KIT + ".."))
                .should()
                .callMethodWhere(describe(
                        "Thread.sleep, TimeUnit.sleep or System.currentTimeMillis",
                        call -> call.getName().equals("currentTimeMillis")
                                || (call.getName().equals("sleep")
                                        && call.getTargetOwner()
                                                .getPackageName()
                                                .startsWith("java."))))
                .check(MAIN);
    }

    /** These threads keep the class loader of their first user, or do not see the classes of the application. */
    @Test
    void noLibraryCodeUsesTheCommonPoolOrTheTimerOfCompletableFuture() {
        noClasses()
                .that()
                .resideOutsideOfPackages(and(TOOLS, KIT + ".."))
                .should()
                .accessTargetWhere(describe(
                        "a method that uses a shared thread of the JDK",
                        access -> access.getTargetOwner().getPackageName().equals("java.util.concurrent")
                                && access.getTarget()
                                        .getFullName()
                                        .matches(
                                                ".*\\.((commonPool|defaultExecutor|delayedExecutor|orTimeout|completeOnTimeout)\\(.*"
                                                        + "|\\w+Async\\((?!.*Executor).*)")))
                .check(MAIN);
    }

    @Test
    void everyBackendOfTheSourceTreeIsSeenHere() {
        List<String> seen = ServiceLoader.load(LockBackendFactory.class).stream()
                .map(provider -> provider.type().getName())
                .toList();
        List<String> declared = sources("src/main/resources/META-INF/services/" + LockBackendFactory.class.getName())
                .flatMap(ArchitectureTest::lines)
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();

        assertThat(declared).isNotEmpty();
        assertThat(seen).as("backends on this module's class path").containsAll(declared);
    }

    @Test
    void everyBackendPassesTheKit() throws IOException {
        assertThat(backends()).isNotEmpty();
        for (LockBackendFactory backend : backends()) {
            Path module = moduleOf(backend.getClass());
            try (Stream<Path> tests = Files.walk(module.resolve("src/test/java"))) {
                Optional<Path> kitTest = tests.filter(file -> file.toString().endsWith(".java"))
                        .filter(file -> lines(file).anyMatch(line -> line.contains("extends LockBackendTck")))
                        .findFirst();
                assertThat(kitTest)
                        .as("a test class that extends LockBackendTck in " + module.getFileName())
                        .isPresent();
            }
        }
    }

    private static List<LockBackendFactory> backends() {
        return ServiceLoader.load(LockBackendFactory.class).stream()
                .filter(provider -> provider.type() != MemoryLockBackendFactory.class) // the kit's own first subject
                .map(ServiceLoader.Provider::get)
                .toList();
    }

    private static String[] backendPackages() {
        return backends().stream()
                .map(backend -> backend.getClass().getPackageName() + "..")
                .toArray(String[]::new);
    }

    private static Path moduleOf(Class<?> type) {
        String source = "src/main/java/" + type.getName().replace('.', '/') + ".java";
        Path file = sources(source).findFirst().orElseThrow(() -> new AssertionError("no module has " + source));
        Path module = file.resolve("../".repeat(Path.of(source).getNameCount())).normalize();
        return module;
    }

    /** The files of the source tree, examples aside, whose path ends so. */
    private static Stream<Path> sources(String end) {
        Path root = Path.of(System.getProperty("polylock.root"));
        return SourceTree.files()
                .filter(file -> file.endsWith(end) && !root.relativize(file).startsWith("examples"));
    }

    private static Stream<Path> mainSourcesOf(String module) {
        Path directory = Path.of(System.getProperty("polylock.root"), module, "src/main/java");
        return SourceTree.files().filter(file -> file.startsWith(directory));
    }

    private static Stream<String> lines(Path file) {
        try {
            return Files.readAllLines(file).stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String[] and(String[] some, String... more) {
        return Stream.concat(Stream.of(some), Stream.of(more)).toArray(String[]::new);
    }
}
