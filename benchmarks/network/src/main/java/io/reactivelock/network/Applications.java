package io.reactivelock.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The process on a client host. It runs each {@link Service}, prints each call, and takes the orders of a {@link Client}. */
final class Applications {

    private static final Logger LOG = Loggers.getLogger(Applications.class);

    private static final int LONGEST_PAUSE_MILLIS = 600;

    private final String host;
    private final List<Increments> services = new ArrayList<>();
    private final AtomicLong calls = new AtomicLong();

    private volatile boolean isResting = true;

    private Applications(String host) {
        this.host = host;
    }

    public static void main(String[] arguments) throws IOException {
        Applications all = new Applications(arguments[0]);
        Addresses addresses = Addresses.parse(List.of(arguments).subList(1, arguments.length));
        createSchemas();
        for (Service service : Service.values()) {
            all.serve(service, start(service, addresses));
        }
        System.out.println(Client.READY);
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String order = orders.readLine(); order != null; order = orders.readLine()) {
            if (order.equals(Client.STATE)) {
                all.printState();
            } else {
                all.isResting = order.equals(Client.REST);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static void createSchemas() {
        try (HikariDataSource pool = SpringOnJpa.pool()) {
            JdbcFencingGuard.create(pool).createSchema();
            JdbcLockBackend locks = JdbcLockBackend.create(pool);
            locks.createSchema().retry(3).then(locks.close()).block();
        }
    }

    private static Increments start(Service service, Addresses at) {
        return switch (service) {
            case SPRING_R2DBC_ON_POSTGRES -> SpringOnR2dbc.start(PostgresLockBackend::create, at.lease());
            case SPRING_R2DBC_ON_SENTINEL -> SpringOnR2dbc.start(pool -> redis(at), at.lease());
            case SPRING_JPA_ON_POSTGRES -> SpringOnJpa.start(JdbcLockBackend::create, at.lease());
            case SPRING_JPA_ON_ETCD -> SpringOnJpa.start(pool -> etcd(at), at.lease());
            case SPRING_JPA_IN_TRANSACTION_ON_SENTINEL -> SpringOnJpa.startInTransaction(pool -> redis(at), at.lease());
            case REACTOR_ON_ETCD -> PlainServices.reactor(etcd(at), at.lease());
            case VERTX_ON_SENTINEL -> PlainServices.vertx(redis(at), at.lease());
            case WRITING_JOB -> Jobs.writing(etcd(at), at.lease());
            case FAILING_JOB -> Jobs.failing(etcd(at), at.lease(), Jobs.ATTEMPTS);
            case CONTROL_JOB -> Jobs.failing(etcd(at), at.lease(), Jobs.ATTEMPTS + 1);
            case UNGUARDED -> PlainServices.unguarded(redis(at), at.lease());
        };
    }

    private static LockBackend redis(Addresses at) {
        return RedisLockBackend.create(at.sentinels());
    }

    private static LockBackend etcd(Addresses at) {
        return EtcdLockBackend.create(at.etcd().split(",", -1));
    }

    private void serve(Service service, Increments increments) {
        services.add(increments);
        for (String counter : service.counters(host)) {
            Thread worker = new Thread(() -> work(increments, counter), "worker " + counter);
            worker.setDaemon(true);
            worker.start();
        }
    }

    private void work(Increments increments, String counter) {
        while (true) {
            Commands.pause(Duration.ofMillis(ThreadLocalRandom.current().nextInt(1, LONGEST_PAUSE_MILLIS)));
            if (!isResting) {
                String id = host + calls.incrementAndGet();
                System.out.println(Client.BEGIN + " " + id + " " + counter);
                System.out.println(Client.END + " " + id + " " + call(increments, id, counter));
            }
        }
    }

    /** Vert.x throws checked exceptions without declaring them. */
    private static Outcome call(Increments increments, String id, String counter) {
        try {
            increments.call().increment(id, counter);
            return Outcome.WRITTEN;
        } catch (Jobs.Skipped _) {
            return Outcome.NOT_WRITTEN;
        } catch (Exception e) {
            LOG.info("{} on {} has failed: {}", id, counter, e.toString());
            boolean hadNoEffect = e instanceof LockTimeoutException
                    || e instanceof StaleTokenException
                    || (e instanceof FencingGuardException guard && !guard.isOutcomeUnknown());
            return hadNoEffect ? Outcome.NOT_WRITTEN : Outcome.OPEN;
        }
    }

    /** Names the threads that are inside the JDBC driver, apart from the one that listens for hand-offs. */
    private void printState() {
        List<String> busy = new ArrayList<>();
        Thread.getAllStackTraces().forEach((thread, stack) -> {
            boolean isInCall =
                    Stream.of(stack).anyMatch(frame -> frame.getClassName().startsWith("org.postgresql."));
            boolean listens =
                    Stream.of(stack).anyMatch(frame -> frame.getMethodName().equals("getNotifications"));
            if (isInCall && !listens) {
                busy.add(thread.getName().replace(' ', '_'));
            }
        });
        int borrowed =
                services.stream().mapToInt(own -> own.borrowed().getAsInt()).sum();
        System.out.println(Client.STATE + " " + Thread.getAllStackTraces().size() + " " + borrowed + " " + busy.size()
                + " " + busy);
    }
}
