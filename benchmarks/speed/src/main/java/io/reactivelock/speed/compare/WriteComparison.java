package io.reactivelock.speed.compare;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * A program that times the guarded writes of two versions in turns. They share the JVM, so the compiled code of the
 * drivers is the same for both.
 */
public final class WriteComparison {
    private static final int CALLS = 20;
    private static final int WARM_UP_ROUNDS = 4;
    private static final int ROUNDS = 12;

    private final Vertx vertx = Vertx.vertx();
    private final Context loop = vertx.getOrCreateContext();
    private final ClassLoader before;
    private final ClassLoader after;
    private final long nanosPerRound;

    private WriteComparison(ClassLoader before, ClassLoader after, long nanosPerRound) {
        this.before = before;
        this.after = after;
        this.nanosPerRound = nanosPerRound;
    }

    /** An empty database, and the mark of a statement's first parameter. */
    private record Database(String r2dbcUrl, String vertxUri, String parameter) {}

    /** The median times of one call in one round, in nanoseconds, and the median ratio of the rates. */
    private record Round(double before, double after, double ratio) {}

    /**
     * Prints the rate of the second version relative to the first.
     *
     * @param args the class paths of both versions, and the seconds per call and round
     */
    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        WriteComparison comparison = new WriteComparison(
                Version.of(args[0]), Version.of(args[1]), (long) (Double.parseDouble(args[2]) * 1e9));
        try (MySqlServer mariaDb = MySqlServer.start(MySqlFlavour.MARIADB);
                PostgresServer postgres = PostgresServer.start()) {
            System.out.println("| call | commit, us | checkout, us | rate | standard error | rounds from, to |");
            System.out.println("|---".repeat(6) + "|");
            comparison.compare("PostgreSQL", () -> comparison.newDatabase(postgres));
            comparison.compare("MariaDB", () -> {
                MySqlDatabase database = mariaDb.newDatabase();
                return new Database(database.r2dbcMariadbUrl(), database.vertxUri(), "?");
            });
        } finally {
            comparison.vertx.close().await();
        }
    }

    private Database newDatabase(PostgresServer server) {
        String name = "writes_" + UUID.randomUUID().toString().replace("-", "");
        String root = "postgresql://%s@%s:%d/".formatted(server.username(), server.host(), server.port());
        Pool admin = pool(root + server.database());
        admin.query("CREATE DATABASE " + name)
                .execute()
                .eventually(admin::close)
                .await();
        return new Database("r2dbc:" + root + name, root + name, "$1");
    }

    private Pool pool(String uri) {
        return Pool.pool(
                vertx,
                SqlConnectOptions.fromUri(uri).setCachePreparedStatements(true),
                new PoolOptions().setMaxSize(1));
    }

    /** A connection keeps its threads, so each round has new ones, and the versions open theirs first in turn. */
    private void compare(String server, Supplier<Database> databases) throws ReflectiveOperationException {
        Map<String, List<Round>> results = new TreeMap<>();
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            boolean isSwapped = round % 2 != 0;
            try (Side first = new Side(isSwapped ? after : before, databases.get());
                    Side second = new Side(isSwapped ? before : after, databases.get())) {
                for (String call : first.calls.keySet()) {
                    Round result = isSwapped ? takeTurns(second, first, call) : takeTurns(first, second, call);
                    if (round >= 0) {
                        results.computeIfAbsent(call, none -> new ArrayList<>()).add(result);
                    }
                }
            }
        }
        results.forEach((call, rounds) -> report(server + ", " + call, rounds));
    }

    /** The order is before, after, after, before, so that a steady drift cancels out. */
    private Round takeTurns(Side old, Side current, String call) {
        List<Round> turns = new ArrayList<>();
        long start = System.nanoTime();
        do {
            double first = old.time(call);
            double middle = current.time(call) + current.time(call);
            double outer = first + old.time(call);
            turns.add(new Round(outer / 2, middle / 2, outer / middle));
        } while (System.nanoTime() - start < nanosPerRound);
        return median(turns);
    }

    /** The mean is geometric, so that noise favours neither version. */
    private static void report(String call, List<Round> rounds) {
        double[] ratios = rounds.stream().mapToDouble(Round::ratio).sorted().toArray();
        double[] logs = Arrays.stream(ratios).map(Math::log).toArray();
        double mean = Arrays.stream(logs).average().orElseThrow();
        double squares = Arrays.stream(logs).map(log -> Math.pow(log - mean, 2)).sum();
        Round median = median(rounds);
        System.out.printf(
                Locale.ROOT,
                "| %s | %.0f | %.0f | %.3f | %.3f | %.3f, %.3f |%n",
                call,
                median.before() / 1e3,
                median.after() / 1e3,
                Math.exp(mean),
                Math.sqrt(squares / (ratios.length - 1) / ratios.length),
                ratios[0],
                ratios[ratios.length - 1]);
    }

    private static Round median(List<Round> all) {
        return new Round(median(all, Round::before), median(all, Round::after), median(all, Round::ratio));
    }

    private static double median(List<Round> all, ToDoubleFunction<Round> value) {
        double[] sorted = all.stream().mapToDouble(value).sorted().toArray();
        return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    /** One version on its own database, which has that version's schema. */
    private final class Side implements AutoCloseable {
        private final ConnectionPool factory;
        private final Pool pool;
        private final Map<String, IntConsumer> calls;

        @SuppressWarnings("unchecked") // the result of GuardedWrites.open
        Side(ClassLoader version, Database database) throws ReflectiveOperationException {
            factory =
                    new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(database.r2dbcUrl()))
                            .initialSize(1)
                            .maxSize(1)
                            .build());
            pool = pool(database.vertxUri());
            pool.query("CREATE TABLE counter (id int PRIMARY KEY, n int)")
                    .execute()
                    .await();
            pool.query("INSERT INTO counter VALUES (1, 0)").execute().await();
            calls = (Map<String, IntConsumer>) version.loadClass(GuardedWrites.class.getName())
                    .getMethod("open", ConnectionFactory.class, Pool.class, Context.class, String.class)
                    .invoke(
                            null,
                            factory,
                            pool,
                            loop,
                            "UPDATE counter SET n = n + 1 WHERE id = " + database.parameter());
        }

        double time(String call) {
            IntConsumer writes = Objects.requireNonNull(calls.get(call));
            long start = System.nanoTime();
            writes.accept(CALLS);
            return (double) (System.nanoTime() - start) / CALLS;
        }

        @Override
        public void close() {
            factory.dispose();
            pool.close().await();
        }
    }

    /** Loads the classes and scripts of the library only from its own jars, and shares all other libraries. */
    private static final class Version extends URLClassLoader {
        private Version(URL[] jars) {
            super(jars, WriteComparison.class.getClassLoader());
        }

        static Version of(String classPath) throws IOException {
            List<URL> jars = new ArrayList<>();
            for (String jar : classPath.split(File.pathSeparator, -1)) {
                jars.add(Path.of(jar).toUri().toURL());
            }
            return new Version(jars.toArray(URL[]::new));
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith("io.reactivelock.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }

        @Override
        public @Nullable URL getResource(String name) {
            return name.startsWith("io/reactivelock/") ? findResource(name) : super.getResource(name);
        }
    }
}
