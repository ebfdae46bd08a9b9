package io.reactivelock.modules;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMembers;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The rules for the main code of all modules. */
@Tag("long")
@DisplayName("The classes of the published jars")
class HouseRulesTest {
    private static final String ENGINE = "io.reactivelock.internal";
    private static final String SHARED = "io.reactivelock.shared.internal..";
    private static final String TEST_KIT = "io.reactivelock.testkit";
    private static final String TEST_SERVERS = "io.reactivelock.testservers";

    /** The packages of the guard's protocol, without its dialects. */
    private static final String[] RULES = {
        "io.reactivelock.fencing.internal",
        "io.reactivelock.fencing.internal.application",
        "io.reactivelock.fencing.internal.call",
        "io.reactivelock.fencing.internal.fence",
        "io.reactivelock.fencing.internal.liveness",
        "io.reactivelock.fencing.internal.once",
        "io.reactivelock.fencing.internal.session",
        "io.reactivelock.fencing.internal.text"
    };

    private static final Set<String> BLOCKS_OR_READS_A_CLOCK = Set.of(
            "block",
            "blockFirst",
            "blockLast",
            "blockOptional",
            "toIterable",
            "toStream",
            "indefinitely",
            "atMost",
            "sync",
            "join",
            "await",
            "park",
            "sleep",
            "currentTimeMillis",
            "nanoTime",
            "now");

    private static final JavaClasses ALL = PublishedJars.classes();

    /**
     * Test kits may wait, and so may the start of an application, like Boot's own initializers.
     * The interfaces of ShedLock and Spring Integration block, so their adapters wait in one class.
     * Actuator calls an endpoint on a thread that may block.
     */
    private static final JavaClasses NON_BLOCKING =
            ALL.that(not(resideInAnyPackage(TEST_KIT, TEST_SERVERS, "io.reactivelock.spring.test"))
                    .and(not(simpleName("StartUp")))
                    .and(not(simpleName("JobReport")))
                    .and(not(simpleName("BlockingCalls"))));

    private static JavaClasses in(String... packages) {
        JavaClasses found = ALL.that(resideInAnyPackage(packages));
        assertThat(found).isNotEmpty();
        return found;
    }

    @Test
    @DisplayName("are public only if src/test/resources/public-types.txt lists them")
    void onlyListedTypesArePublic() throws IOException {
        String found = ALL.stream()
                .filter(JavaClass::isTopLevelClass)
                .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                .filter(type -> !type.getSimpleName().equals("package-info"))
                .collect(Collectors.groupingBy(
                        JavaClass::getPackageName,
                        TreeMap::new,
                        Collectors.mapping(
                                JavaClass::getSimpleName,
                                Collectors.collectingAndThen(
                                        Collectors.toList(),
                                        names -> names.stream().sorted().collect(Collectors.joining(" "))))))
                .entrySet()
                .stream()
                .map(each -> each.getKey() + ": " + each.getValue() + "\n")
                .collect(Collectors.joining());
        assertThat(found).isEqualTo(Files.readString(Path.of("src/test/resources/public-types.txt")));
    }

    @Test
    @DisplayName("neither block nor sleep, and read no clock but a scheduler's")
    void nothingBlocksOrReadsAClock() {
        assertThat(NON_BLOCKING).hasSizeGreaterThan(500);
        nothingBlocks().check(NON_BLOCKING);
        noClasses() // only a backend may use a future, to keep a connection
                .should()
                .callMethodWhere(
                        describe("it makes a future", call -> call.getName().equals("toFuture")))
                .check(in(
                        "io.reactivelock",
                        "io.reactivelock.spi",
                        ENGINE,
                        "io.reactivelock.fencing",
                        "io.reactivelock.fencing.internal..",
                        "io.reactivelock.fencing.postgresql..",
                        "io.reactivelock.fencing.r2dbc.."));
    }

    @Test
    @DisplayName("control: a blocking call is found")
    void findsABlockingCall() {
        JavaClasses blocking = new ClassFileImporter().importClasses(Blocking.class);
        assertThatThrownBy(() -> nothingBlocks().check(blocking))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("it blocks, sleeps, or reads a clock");
    }

    /** Breaks the rule. */
    private static final class Blocking {
        @SuppressWarnings("unused")
        static @Nullable Object wait(Mono<?> value) {
            return value.block();
        }
    }

    private static ArchRule nothingBlocks() {
        return noClasses().should().callMethodWhere(new DescribedPredicate<>("it blocks, sleeps, or reads a clock") {
            @Override
            public boolean test(JavaMethodCall call) {
                boolean own = call.getTargetOwner().getPackageName().startsWith("io.reactivelock");
                boolean scheduler = call.getTargetOwner().isEquivalentTo(Scheduler.class);
                boolean text = call.getTargetOwner().isEquivalentTo(String.class); // joins words
                boolean futures = call.getTarget().getRawReturnType().getName().equals("io.vertx.core.CompositeFuture");
                return !own
                        && !scheduler
                        && !text
                        && !futures
                        && !takesACallback(call)
                        && BLOCKS_OR_READS_A_CLOCK.contains(call.getName());
            }
        });
    }

    /** As ZooKeeper's {@code sync} does: then it returns at once. */
    private static boolean takesACallback(JavaMethodCall call) {
        return call.getTarget().getRawParameterTypes().stream()
                .anyMatch(type -> type.getName().endsWith("Callback"));
    }

    @Test
    @DisplayName("use the engine only through the API, because it changes without notice")
    void onlyTheApiUsesTheEngine() {
        noClasses()
                .that()
                .resideOutsideOfPackages("io.reactivelock", ENGINE)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(ENGINE)
                .check(ALL);
        assertThatThrownBy(() -> noClasses() // the control
                        .should()
                        .dependOnClassesThat()
                        .resideInAPackage(ENGINE)
                        .check(in("io.reactivelock")))
                .isInstanceOf(AssertionError.class);
    }

    @Test
    @DisplayName("need only Reactor and JSpecify in core, and only the API's values and errors in the SPI")
    void coreNeedsReactorAndJspecifyOnly() {
        JavaClasses core = PublishedJars.classesOf("reactive-lock-core");
        JavaClasses spi = in("io.reactivelock.spi");
        classes()
                .should()
                .resideInAnyPackage("io.reactivelock", "io.reactivelock.spi", ENGINE, SHARED)
                .check(core);
        needsOnly(core, "io.reactivelock", "io.reactivelock.spi", ENGINE, "reactor..", "org.reactivestreams..");
        needsNone(spi, ENGINE);
        noClasses()
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(LockClient.class, Lease.class, LockRequest.class, LockClientOptions.class)
                .check(spi);
    }

    @Test
    @DisplayName("need no driver in the guard's core, and only R2DBC's interfaces in the R2DBC guard")
    void guardsNeedTheLockApiAndTheirDriverOnly() {
        needsOnly(
                in("io.reactivelock.fencing"),
                "io.reactivelock",
                "io.reactivelock.fencing",
                "io.reactivelock.fencing.internal.cleanup",
                "io.reactivelock.fencing.internal.locking",
                "io.reactivelock.fencing.internal.turns",
                "javax.transaction.xa",
                "reactor..",
                "org.reactivestreams..");
        needsOnly(
                in("io.reactivelock.fencing.postgresql.."),
                "io.reactivelock",
                "io.reactivelock.fencing",
                "io.reactivelock.fencing.postgresql..");
        Stream.of(RULES).forEach(HouseRulesTest::protocolNeedsOnly);
        protocolNeedsOnly("io.reactivelock.fencing.internal.postgresql", "io.reactivelock.fencing.postgresql.internal");
        protocolNeedsOnly("io.reactivelock.fencing.internal.mysql", "io.reactivelock.fencing.mysql.internal");
        needsOnly(
                in("io.reactivelock.fencing.r2dbc.."),
                "io.reactivelock",
                "io.reactivelock.fencing..",
                "io.reactivelock.sql.internal..",
                "io.r2dbc.spi",
                "io.r2dbc.postgresql.api", // the SPI cannot cancel a statement
                "io.netty.util", // each driver frees a row's buffer, unless the guard retains it until its commit
                "reactor..",
                "org.reactivestreams..");
    }

    @Test
    @DisplayName("name no database in the rules of the guard's protocol")
    void protocolRulesNameNoDatabase() {
        String database = "(?i).*(postgres|mysql|mariadb)[^.]*";
        JavaClasses rules = in(RULES);
        noClasses().should().dependOnClassesThat().haveNameMatching(database).check(rules);
        noMembers().should().haveNameMatching(database).check(rules);
    }

    @Test
    @DisplayName("need no driver in the Vert.x lock client, and no R2DBC in the Vert.x guard")
    void vertxAdaptersNeedNoForeignDriver() {
        JavaClasses vertx = in("io.reactivelock.vertx");
        needsNone(vertx, "io.vertx.pgclient..", "io.vertx.sqlclient..", "io.reactivelock.fencing..");
        noClasses()
                .that()
                .haveSimpleNameStartingWith("VertxL")
                .or()
                .areAssignableTo("io.reactivelock.vertx.PromiseSubscriber")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.lettuce..")
                .check(vertx);
        needsNone(in("io.reactivelock.pgguard"), "io.r2dbc..", "io.reactivelock.fencing.r2dbc..", "io.lettuce..");
        noMethods()
                .that()
                .arePublic()
                .and()
                .areDeclaredInClassesThat()
                .arePublic()
                .and()
                .areDeclaredInClassesThat()
                .resideOutsideOfPackage("..internal..")
                .should()
                .haveRawReturnType(resideInAnyPackage("reactor.."))
                .check(in("io.reactivelock.pgguard"));
    }

    @Test
    @DisplayName("never sleep or read a wall clock in test kits, and need JUnit only in contracts and extensions")
    void testKitsNeverSleepAndKeepFrameworksOptional() {
        JavaClasses kit = in(TEST_KIT);
        JavaClasses servers = in(TEST_SERVERS);
        for (JavaClasses each : Set.of(kit, servers)) {
            noClasses()
                    .should()
                    .callMethod(System.class, "currentTimeMillis")
                    .orShould()
                    .callMethod(Thread.class, "sleep", long.class)
                    .orShould()
                    .callMethod(Instant.class, "now")
                    .check(each);
            noClasses()
                    .that()
                    .haveNameNotMatching(".*\\.(TcpPipe|LockLoad).*") // these delay bytes, and pace calls
                    .should()
                    .callMethod(System.class, "nanoTime")
                    .check(each);
        }
        needsNone(kit, "io.lettuce..", "io.r2dbc..", "java.sql..", "org.testcontainers..");
        String[] frameworks = {"org.junit..", "org.assertj..", "reactor.test.."};
        needsNone(
                kit.that(notNamed(".*(Contract|Contender|Replies|Extension|Scene|TurnRecorder|LockSubjectSource).*")),
                frameworks);
        needsNone(servers.that(notNamed(".*(Extension|Contract)")), frameworks);
        needsNone(
                servers.that(notNamed(".*(Contract|LockLoad)([$].*)?")),
                "io.reactivelock",
                "io.reactivelock.spi..",
                "io.reactivelock.redis..",
                "io.reactivelock.testkit..");
    }

    private static DescribedPredicate<JavaClass> notNamed(String pattern) {
        return describe("not named " + pattern, type -> !type.getName().matches(pattern));
    }

    /** Always allows Java, JSpecify and the shared checks and texts. */
    private static void needsOnly(JavaClasses classes, String... packages) {
        classes()
                .should()
                .onlyDependOnClassesThat(
                        resideInAnyPackage("java..", "org.jspecify..", SHARED).or(resideInAnyPackage(packages)))
                .check(classes);
    }

    /** Checks a package of the protocol. */
    private static void protocolNeedsOnly(String own, String... further) {
        Stream<String> shared = Stream.of(
                own,
                "io.reactivelock",
                "io.reactivelock.fencing",
                "io.reactivelock.fencing.internal.cleanup",
                "io.reactivelock.fencing.internal.dialects",
                "io.reactivelock.fencing.internal.locking",
                "io.reactivelock.fencing.internal.turns",
                "io.reactivelock.sql.internal..",
                "reactor..",
                "org.reactivestreams..");
        Stream<String> ofProtocol = Stream.concat(Stream.of(RULES), Stream.of(further));
        needsOnly(in(own), Stream.concat(shared, ofProtocol).toArray(String[]::new));
    }

    private static void needsNone(JavaClasses classes, String... packages) {
        assertThat(classes).isNotEmpty();
        noClasses().should().dependOnClassesThat().resideInAnyPackage(packages).check(classes);
    }
}
