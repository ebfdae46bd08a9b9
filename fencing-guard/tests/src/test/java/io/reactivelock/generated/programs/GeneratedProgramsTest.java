package io.reactivelock.generated.programs;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Seeds;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Generated work through each entry point that lends a connection. {@link Fault} lists the promises. */
@Execution(ExecutionMode.CONCURRENT)
class GeneratedProgramsTest {
    /** Fewer programs say nothing about the share that commits, or that tries a stray write. */
    private static final int SAMPLE = 80;

    /** The shapes for the control. Others cancel a request or close the connection, which can hang a bare driver. */
    private static final Set<Shape> HARMLESS = EnumSet.of(
            Shape.WRITE,
            Shape.EARLY_WRITE,
            Shape.SLOW_REMOTE,
            Shape.SEQUENCE,
            Shape.CACHE,
            Shape.FUTURE,
            Shape.DETACHED);

    @Nested
    class OnPostgres extends OnServer {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(Server.POSTGRESQL);
        }
    }

    @Nested
    @Tag("full")
    class OnMariaDb extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(Server.MARIADB);
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(Server.MYSQL);
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @Execution(ExecutionMode.CONCURRENT)
    abstract static class OnServer {
        private final Server server;

        OnServer(Server server) {
            this.server = server;
        }

        Stream<Pair> pairs() {
            return Pair.of(server);
        }

        Seeds seeds() {
            return Seeds.fromProperties("reactivelock.programs", 640);
        }

        Target target(Database database, LockClient locks, int slot) {
            return database.pair().isVertx()
                    ? new VertxTarget(database, locks)
                    : new R2dbcTarget(database, locks, slot);
        }

        Target control(Database database, LockClient locks, int slot) {
            return target(database, locks, slot);
        }

        @ParameterizedTest
        @MethodSource("pairs")
        @Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own limit
        void workWritesOnlyInItsCheckedTransaction(Pair pair) throws SQLException { // E5, E22
            Tally all = new Tally();
            Map<String, Tally> entryPoints = new TreeMap<>();
            Set<Fault> explained = EnumSet.noneOf(Fault.class);
            List<String> failures = new ArrayList<>();
            try (Database database = Database.create(pair);
                    Director director = new Director(database, this::target, Target::entryPoints)) {
                seeds().of(pair).forEach(seed -> {
                    Program program = director.program(seed);
                    Report report = director.run(program);
                    all.add(report);
                    entryPoints
                            .computeIfAbsent(program.entryPoint(), name -> new Tally())
                            .add(report);
                    report.faults().stream()
                            .filter(fault -> !explained.contains(fault))
                            .findFirst()
                            .ifPresent(fault -> {
                                explained.add(fault);
                                failures.add(director.explain(seed, report, fault));
                                System.out.println(failures.get(failures.size() - 1));
                            });
                });
            }
            System.out.println(entryPoints.entrySet().stream()
                    .map(each -> "\n  " + each.getKey() + ": " + each.getValue())
                    .collect(Collectors.joining("", pair + ": " + all, "")));

            assertThat(failures).isEmpty();
            if (all.programs() >= SAMPLE) {
                assertThat(all.committed()).isGreaterThan(all.programs() / 5);
                assertThat(all.stray()).isGreaterThan(all.programs() / 10);
            }
        }

        @ParameterizedTest
        @MethodSource("pairs")
        void findsALateWriteWithoutTheHandle(Pair pair) throws SQLException {
            try (Database database = Database.create(pair);
                    Director director = new Director(
                            database, this::control, target -> Map.of("control", target.withoutHandle()))) {
                Stream<Set<Fault>> faults = Seeds.fixed(100_000)
                        .of(pair)
                        .mapToObj(director::program)
                        .filter(program -> program.work().shapes().allMatch(HARMLESS::contains))
                        .filter(program -> program.work().shapes().anyMatch(Shape::waitsForMoment))
                        .map(program -> director.run(program).faults());

                assertThat(faults.anyMatch(found -> found.containsAll(Set.of(Fault.UNCHECKED, Fault.LATE))))
                        .describedAs("some program writes a row that is unchecked and late")
                        .isTrue();
            }
        }
    }
}
