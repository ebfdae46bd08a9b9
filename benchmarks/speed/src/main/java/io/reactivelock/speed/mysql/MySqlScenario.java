package io.reactivelock.speed.mysql;

import static io.reactivelock.speed.mysql.MySqlLock.REACTIVE_LOCK;
import static io.reactivelock.speed.mysql.MySqlLock.SHEDLOCK;
import static io.reactivelock.speed.mysql.MySqlLock.SPRING_INTEGRATION;
import static io.reactivelock.speed.mysql.MySqlWriteForm.LOCKING;
import static io.reactivelock.speed.mysql.MySqlWriteForm.PLAIN;
import static io.reactivelock.speed.mysql.MySqlWriteForm.ROW;
import static io.reactivelock.speed.mysql.MySqlWriteForm.TRANSACTION;
import static io.reactivelock.speed.mysql.MySqlWriteForm.WRITING;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.TrialServers;
import io.reactivelock.speed.harness.Workload;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The scenario that runs {@link MySqlCycle} and {@link MySqlWrite} on its own MySQL or MariaDB server. The names of its
 * keys start with the name of the flavour.
 */
public final class MySqlScenario implements Scenario {
    /** The time for which a waiter's statements are counted, in turns of the plan. */
    private static final int WAITED_TURNS = 10;

    private final MySqlFlavour flavour;
    private final String product;

    private MySqlScenario(MySqlFlavour flavour, String product) {
        this.flavour = flavour;
        this.product = product;
    }

    /** Returns the scenario for MySQL. */
    public static Scenario mySql() {
        return new MySqlScenario(MySqlFlavour.MYSQL, "MySQL");
    }

    /** Returns the scenario for MariaDB. */
    public static Scenario mariaDb() {
        return new MySqlScenario(MySqlFlavour.MARIADB, "MariaDB");
    }

    @Override
    public String name() {
        return product.toLowerCase(Locale.ROOT);
    }

    @Override
    public String title() {
        return "Locks and fenced writes in " + product;
    }

    private Metric metric(String name) {
        return Metric.valueOf(flavour.name() + "_" + name);
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench all) {
        flavour.missingExecutable().ifPresent(reason -> {
            throw new BenchmarkException("Cannot run the " + product + " benchmark: " + reason + ".");
        });
        Bench bench = inOwnFolder(all);
        try (MySqlServer server = MySqlServer.start(flavour);
                MySqlServer flushing = startWithFsync(flavour)) {
            String url = withTables(server.newDatabase());
            String durable = withTables(flushing.newDatabase());
            ScenarioResult.Builder answer = new ScenarioResult.Builder(this);
            try (Database database = new Database(url)) {
                Statements statements = new Statements(database, url);
                cycles(bench, statements, durable, answer);
                waiters(bench, statements, answer);
                writes(bench, statements, durable, answer);
            }
            return answer.note("The server is " + server.description()
                            + ". It waits for its disk only in the rows with `fsync`.")
                    .note("A waiter of ShedLock or Spring Integration retries every 100 ms unless noted.")
                    .note("The server counts the statements. Each is one round trip, also a `CALL`.")
                    .build();
        }
    }

    /** Returns the URL of the database for a JMH trial. */
    static String database(TrialServers servers) {
        return servers.address(() -> {
            MySqlServer server = server(servers, MySqlFlavour.byDefault());
            return withTables(servers.closeLater(
                    server.newDatabase(),
                    created -> server.root()
                            .execute("DROP DATABASE " + created.name(), "DROP USER " + created.username())));
        });
    }

    private static MySqlServer server(TrialServers servers, MySqlFlavour flavour) {
        if (TrialServers.configured("reactivelock." + flavour.name().toLowerCase(Locale.ROOT))
                .isPresent()) {
            return MySqlServer.shared(flavour);
        }
        return servers.closeLater(
                servers.needsFsync() ? startWithFsync(flavour) : MySqlServer.start(flavour), MySqlServer::close);
    }

    private static MySqlServer startWithFsync(MySqlFlavour flavour) {
        return MySqlServer.start(flavour, "--innodb-flush-log-at-trx-commit=1", "--sync-binlog=1");
    }

    /** Creates the tables of all subjects in an empty database, and returns its URL. */
    private static String withTables(MySqlDatabase empty) {
        String url = empty.r2dbcMariadbUrl();
        MySqlLock.createTables(url);
        try (Database database = new Database(url)) {
            MySqlWriteForm.createTables(database, url);
        }
        return url;
    }

    /** Both flavours run the same JMH classes, whose files would replace each other. */
    private Bench inOwnFolder(Bench bench) {
        try {
            return new Bench(
                    bench.plan(),
                    bench.redis(),
                    Files.createDirectories(bench.results().resolve(name())),
                    bench.progress());
        } catch (IOException e) {
            throw new BenchmarkException("Cannot create a folder in " + bench.results() + ": " + e, e);
        }
    }

    private void cycles(Bench bench, Statements statements, String durable, ScenarioResult.Builder answer) {
        List<MySqlLock> locks = List.of(REACTIVE_LOCK, SHEDLOCK, SPRING_INTEGRATION);
        Workload one = new Workload("inFlight1", statements.url(), locks, 1);
        Workload eight = new Workload("inFlight8", statements.url(), locks, 3);
        List<MySqlLock> pair = List.of(REACTIVE_LOCK, SHEDLOCK);
        Workload oneOnDisk = new Workload("inFlight1Fsync", durable, pair, 1);
        Workload eightOnDisk = new Workload("inFlight8Fsync", durable, pair, 1);
        Map<Workload, Scores> measured = Jmh.run(bench, MySqlCycle.class, "lock", one, eight, oneOnDisk, eightOnDisk);
        for (int inFlight : List.of(1, Database.CONNECTIONS)) {
            Scores scores = (inFlight == 1 ? one : eight).in(measured);
            locks.forEach(lock -> answer.figure(inFlight + " in flight", "cycles/s", lock.title(), scores.of(lock)));
            answer.value(metric("FREE" + inFlight + "_VS_SHEDLOCK"), scores.ratio(REACTIVE_LOCK, SHEDLOCK))
                    .value(metric("FREE" + inFlight + "_VS_SPRING"), scores.ratio(REACTIVE_LOCK, SPRING_INTEGRATION));
            Scores onDisk = (inFlight == 1 ? oneOnDisk : eightOnDisk).in(measured);
            pair.forEach(
                    lock -> answer.figure(inFlight + " in flight, fsync", "cycles/s", lock.title(), onDisk.of(lock)));
            answer.value(metric("FREE" + inFlight + "_FSYNC_VS_SHEDLOCK"), onDisk.ratio(REACTIVE_LOCK, SHEDLOCK));
        }
        locks.forEach(lock -> answer.figure("free cycle", "statements", lock.title(), statements.perCycle(lock)));
    }

    private static void waiters(Bench bench, Statements statements, ScenarioResult.Builder answer) {
        Duration waited = bench.plan().turn().multipliedBy(WAITED_TURNS);
        for (MySqlLock lock : MySqlLock.values()) {
            answer.figure("one waiter", "statements/s", lock.title(), statements.perSecondOfWaiting(lock, waited));
        }
    }

    private void writes(Bench bench, Statements statements, String durable, ScenarioResult.Builder answer) {
        List<MySqlWriteForm> forms = List.of(MySqlWriteForm.values());
        Workload one = new Workload("connections1", statements.url(), forms, 1);
        Workload eight = new Workload("connections8", statements.url(), forms, 3);
        List<MySqlWriteForm> pair = List.of(PLAIN, LOCKING);
        Workload oneOnDisk = new Workload("connections1Fsync", durable, pair, 1);
        Workload eightOnDisk = new Workload("connections8Fsync", durable, pair, 1);
        Map<Workload, Scores> measured = Jmh.run(bench, MySqlWrite.class, "form", one, eight, oneOnDisk, eightOnDisk);
        for (int inFlight : List.of(1, Database.CONNECTIONS)) {
            Scores scores = (inFlight == 1 ? one : eight).in(measured);
            String metric = "write, " + inFlight + " in flight";
            forms.forEach(form -> answer.figure(metric, "writes/s", form.title(), scores.of(form)));
            answer.value(metric("LOCKING" + inFlight + "_VS_PLAIN"), scores.ratio(LOCKING, PLAIN))
                    .value(metric("ROW" + inFlight + "_VS_PLAIN"), scores.ratio(ROW, PLAIN))
                    .value(metric("WRITING" + inFlight + "_VS_PLAIN"), scores.ratio(WRITING, PLAIN))
                    .value(metric("WRITING" + inFlight + "_VS_TRANSACTION"), scores.ratio(WRITING, TRANSACTION));
            Scores onDisk = (inFlight == 1 ? oneOnDisk : eightOnDisk).in(measured);
            pair.forEach(form -> answer.figure(metric + ", fsync", "writes/s", form.title(), onDisk.of(form)));
            answer.value(metric("LOCKING" + inFlight + "_FSYNC_VS_PLAIN"), onDisk.ratio(LOCKING, PLAIN));
        }
        forms.forEach(form -> answer.figure("write", "statements", form.title(), statements.perWrite(form)));
    }
}
