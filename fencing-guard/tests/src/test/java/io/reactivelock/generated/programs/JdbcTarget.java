package io.reactivelock.generated.programs;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** An application on the blocking client and a fenced pool of one connection. */
final class JdbcTarget implements Target {
    private static final ThreadLocal<Runnable> NEXT_TASK = new ThreadLocal<>();

    private final Executor threads;
    private final HikariDataSource pool = new HikariDataSource();
    private final BlockingLockClient locks;
    private final JdbcFencingGuard guard;

    JdbcTarget(Database database, LockClient locks) {
        this.threads =
                database.pair().hasVirtualThreads() ? Executors.newVirtualThreadPerTaskExecutor() : Scene.THREADS;
        this.locks = BlockingLockClient.create(locks);
        pool.setJdbcUrl(database.jdbcUrl());
        pool.setMaximumPoolSize(1);
        pool.setConnectionTimeout(Patience.LEASE.toMillis());
        this.guard = JdbcFencingGuard.create(pool, Patience.OPTIONS);
    }

    /** The body of a lock. */
    private interface Body {
        void run(Lease lease, Holder holder) throws SQLException;
    }

    /** The thread that holds the lock. It runs statements until its work has ended, and other threads run later ones. */
    private final class Holder implements Executor {
        private final Function<Statements, Mono<Void>> work;
        private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        private final Runnable carried = HeldLock.carrying(() -> NEXT_TASK.get().run());
        private Executor others = threads;
        private volatile boolean hasEnded;

        Holder(Function<Statements, Mono<Void>> work) {
            this.work = work;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            if (hasEnded) {
                handOver();
            }
        }

        private void handOver() {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                others.execute(task);
            }
        }

        /** Other threads get the connection, but not the lease. */
        boolean workOn(Connection connection, boolean isOfGuard) {
            return await(new JdbcStatements(step -> step.run(connection), true, isOfGuard, this, others));
        }

        /** Other threads get the lease, and borrow a connection for each statement. */
        void workInAutoCommit() {
            others = task -> threads.execute(() -> {
                NEXT_TASK.set(task);
                carried.run();
            });
            await(new JdbcStatements(JdbcTarget.this::lend, false, false, this, others));
        }

        /** The program's own waits stay off this thread, where they would block its statements. */
        private boolean await(Statements statements) {
            CompletableFuture<Void> end = Mono.defer(() -> work.apply(statements))
                    .subscribeOn(Schedulers.fromExecutor(Scene.THREADS))
                    .toFuture();
            var _ = end.whenComplete((done, error) -> execute(() -> {}));
            try {
                while (!end.isDone()) {
                    tasks.take().run();
                }
            } catch (InterruptedException e) {
                throw new CancellationException("the loss has interrupted the holder");
            } finally {
                hasEnded = true;
                handOver();
            }
            end.join();
            return true;
        }
    }

    private Object lend(JdbcFencingGuard.Work<Object> step) throws SQLException {
        try (Connection connection = guard.dataSource().getConnection()) {
            return step.run(connection);
        }
    }

    private EntryPoint locked(Body body) {
        return (name, work) -> Mono.fromCallable(() ->
                        locks.withLock(LockRequest.of(name).leaseTime(Patience.LEASE), lease -> {
                            body.run(lease, new Holder(work));
                            return true;
                        }))
                .subscribeOn(Schedulers.fromExecutor(threads));
    }

    @Override
    public Mono<Void> createSchema() {
        return Mono.fromRunnable(guard::createSchema);
    }

    /** A holder of the data source reads first, because its first statement advances the fence. */
    @Override
    public Map<String, EntryPoint> entryPoints() {
        return Map.of(
                "write",
                locked((lease, holder) -> guard.write(lease.name(), lease.token(), tx -> holder.workOn(tx, true))),
                "writeOnce",
                locked((lease, holder) ->
                        guard.writeOnce(lease.name(), lease.token(), "operation", tx -> holder.workOn(tx, true))),
                "transaction",
                locked((lease, holder) -> lend(connection -> transaction(connection, holder))),
                "auto-commit",
                locked((lease, holder) -> {
                    lend(connection -> connection.createStatement().execute("SELECT 1"));
                    holder.workInAutoCommit();
                }));
    }

    /** Turning auto-commit on commits, and leaves no gap in which a stray write would begin another transaction. */
    private static boolean transaction(Connection connection, Holder holder) throws SQLException {
        connection.setAutoCommit(false);
        connection.createStatement().execute("SELECT 1");
        holder.workOn(connection, false);
        connection.setAutoCommit(true);
        return true;
    }

    @Override
    public EntryPoint withoutHandle() {
        return locked((lease, holder) -> {
            try (Connection connection = pool.getConnection()) {
                transaction(connection.unwrap(Connection.class), holder);
            }
        });
    }

    @Override
    public boolean allows(String entryPoint, Shape shape) {
        return shape != Shape.SILENT_TAKEOVER || !entryPoint.startsWith("write");
    }

    /** On the data source, a statement outside the transaction has a checked one of its own. */
    @Override
    public Set<Fault> excludes(String entryPoint) {
        return switch (entryPoint) {
            case "transaction" -> EnumSet.complementOf(EnumSet.of(Fault.UNCHECKED));
            case "auto-commit" -> EnumSet.complementOf(EnumSet.of(Fault.UNCHECKED, Fault.FALSE_FAILURE));
            default -> EnumSet.allOf(Fault.class);
        };
    }

    @Override
    public Mono<Void> drain() {
        return Mono.fromCallable(
                        () -> lend(connection -> connection.createStatement().execute("SELECT 1")))
                .subscribeOn(Schedulers.fromExecutor(threads))
                .then();
    }

    @Override
    public List<Style> styles() {
        return List.of(new ReactorStyle(), new FutureStyle());
    }

    @Override
    public List<Form> forms() {
        return List.of(Form.TEXT, Form.TEXT, Form.BOUND, Form.BATCH, Form.BINDINGS, Form.CURSOR);
    }

    @Override
    public boolean canCancel() {
        return false;
    }

    @Override
    public void close() {
        pool.close();
    }
}
