package io.reactivelock.generated.surroundings;

import static io.reactivelock.generated.Server.MARIADB;
import static io.reactivelock.generated.Server.POSTGRESQL;
import static io.reactivelock.generated.surroundings.Driver.JDBC;
import static io.reactivelock.generated.surroundings.Driver.R2DBC;
import static io.reactivelock.generated.surroundings.Driver.VERTX;
import static io.reactivelock.generated.surroundings.Store.DATABASE;
import static io.reactivelock.generated.surroundings.Store.REDIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.reactivelock.generated.Server;
import io.reactivelock.testservers.HaProxyExtension;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PgpoolExtension;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The contract of surroundings: the library is harmless. A {@link Story} with the library must end with the same facts
 * as without it, in each {@link Surrounding}, with each {@link Driver} and each {@link Store}. The property
 * {@code reactivelock.surroundings} selects cases by a regular expression, such as {@code PGPOOL.*JDBC}.
 */
@ExtendWith({PgBouncerExtension.class, PgpoolExtension.class, HaProxyExtension.class})
class SurroundingsTest {
    @RegisterExtension
    static final MySqlExtension OWN_SERVERS = MySqlExtension.ofOnesOwn(MySqlFlavour.MARIADB);

    private static final Pattern SELECTED = Pattern.compile(System.getProperty("reactivelock.surroundings", ""));

    private final Servers servers = new Servers();

    /** Stories spend most of their time waiting, so many run side by side. */
    private final ExecutorService stories = Executors.newFixedThreadPool(64);

    /** Their starts need the processors, and would starve the holders of other stories. */
    private final Semaphore starts = new Semaphore(4, true);

    private record Case(Surrounding surrounding, Server server, Driver driver, Store store) {
        Case control() {
            return new Case(surrounding, server, driver, Store.NONE);
        }

        @Override
        public String toString() {
            return surrounding + " on " + server + " with " + driver + ", locks in " + store;
        }
    }

    @AfterEach
    void stopServers() throws InterruptedException {
        try (servers) {
            stories.shutdownNow();
            assertThat(stories.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
        }
    }

    /** The short form has the cases whose faults need no long wait to show. */
    @TestFactory
    @Tag("full")
    @Tag("long")
    Stream<DynamicTest> isHarmlessInTheQuickCases() {
        List<Case> cases = List.of(
                new Case(Surrounding.DIRECT, MARIADB, JDBC, DATABASE),
                new Case(Surrounding.SESSION_POOLER, POSTGRESQL, VERTX, DATABASE),
                new Case(Surrounding.TRANSACTION_POOLER, POSTGRESQL, JDBC, DATABASE),
                new Case(Surrounding.TWO_POOLERS, POSTGRESQL, R2DBC, DATABASE),
                new Case(Surrounding.PGPOOL, POSTGRESQL, JDBC, DATABASE),
                new Case(Surrounding.REPLICATION_URL, MARIADB, JDBC, REDIS),
                new Case(Surrounding.DEFINER_PROGRAMS, MARIADB, R2DBC, DATABASE),
                new Case(Surrounding.MANUAL_GRANTS, POSTGRESQL, VERTX, REDIS),
                new Case(Surrounding.FULL_SERVER, POSTGRESQL, JDBC, REDIS));
        return compare(cases, Duration.ZERO);
    }

    @TestFactory
    @Tag("nightly")
    Stream<DynamicTest> isHarmlessInAllCases() {
        return compare(allCases(), Duration.ofSeconds(30));
    }

    private static List<Case> allCases() {
        List<Case> cases = new ArrayList<>();
        for (Surrounding surrounding : Surrounding.values()) {
            for (Server server : surrounding.servers()) {
                for (Driver driver : Driver.values()) {
                    if (surrounding.appliesTo(driver)) {
                        cases.add(new Case(surrounding, server, driver, REDIS));
                        cases.add(new Case(surrounding, server, driver, DATABASE));
                    }
                }
            }
        }
        return cases;
    }

    /** Starts all stories, and returns the tests that await them. The two stores of a driver share one control. */
    private Stream<DynamicTest> compare(List<Case> cases, Duration workTime) {
        Map<Case, Future<Map<String, Object>>> controls = new HashMap<>();
        List<DynamicTest> tests = new ArrayList<>();
        for (Case each : cases) {
            if (!SELECTED.matcher(each.toString()).find()) {
                continue;
            }
            Future<Map<String, Object>> control =
                    controls.computeIfAbsent(each.control(), absent -> stories.submit(() -> play(absent, workTime)));
            Future<Map<String, Object>> library = stories.submit(() -> play(each, workTime));
            tests.add(dynamicTest(each.toString(), () -> assertSameFacts(await(library), await(control))));
        }
        return tests.stream();
    }

    private Map<String, Object> play(Case each, Duration workTime) throws SQLException, InterruptedException {
        Executor holderThreads = each.surrounding().holderThreads();
        try (Site site = new Site(servers, each.server(), each.store())) {
            Story story;
            starts.acquire();
            try {
                story = new Story(site, each.surrounding(), each.driver());
            } finally {
                starts.release();
            }
            return story.play(holderThreads, workTime);
        }
    }

    private static Map<String, Object> await(Future<Map<String, Object>> story) throws Throwable {
        try {
            return story.get(10, TimeUnit.MINUTES);
        } catch (ExecutionException e) {
            throw e.getCause() == null ? e : e.getCause();
        }
    }

    private static void assertSameFacts(Map<String, Object> library, Map<String, Object> control) {
        assertThat(control.values()).as("the control's facts: %s", control).noneMatch(Exception.class::isInstance);
        assertThat(control)
                .containsEntry("the stored sales", List.of("5"))
                .containsEntry("the bystander has its session", true)
                .containsEntry("the connections that the pool has kept", Instance.POOL_SIZE);

        List<String> differences = library.keySet().stream()
                .filter(name -> !Objects.equals(library.get(name), control.get(name)))
                .map(name -> name + ": " + library.get(name) + ", but in the control " + control.get(name))
                .toList();
        if (!differences.isEmpty()) {
            AssertionError failure = new AssertionError(String.join("\n", differences));
            for (Object fact : library.values()) {
                if (fact instanceof Exception e) {
                    failure.addSuppressed(e);
                }
            }
            throw failure;
        }
    }
}
