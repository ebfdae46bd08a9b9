package io.reactivelock.jdbc;

import io.r2dbc.spi.ConnectionMetadata;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.sql.internal.drivers.BridgedConnection;
import io.reactivelock.sql.internal.drivers.DriverSocket;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.drivers.JdbcSocket;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * One JDBC connection, whose calls run in order on the threads of a {@link CallQueue}. Thread-safe.
 *
 * <p>A close fails the pending statements at once, and the driver's connection follows when its call returns. A network
 * timeout limits that call. Aborting it would be faster, but MariaDB's driver then sends a KILL to whichever server has
 * the address by now. (H18)
 */
final class BridgedJdbcConnection implements AutoCommitConnection, BridgedConnection {
    private static final Logger LOG = Loggers.getLogger(BridgedJdbcConnection.class);

    /** Leaves time for the sleep of MySQL's listener, and for the interrupt of an abandoned statement. */
    private static final Duration AFTER_REPLY_TIMEOUT = Duration.ofSeconds(2);

    /** The longest delay of a renewal. The driver sends nothing while it waits for notifications. */
    private static final int LISTEN_MILLIS = 20;

    private final Source source;
    private final Connection connection;
    private final Connection driver;
    private final CallQueue calls = new CallQueue();
    private final Database database;
    private final ChangedSettings settings;
    private final Product product;
    private final long handshakeSessionId;
    private final boolean showsNotifications;
    private final boolean needsTransaction;
    private final Threads.Blocking<Void> canceller;
    private final Set<Sinks.One<JdbcResult>> pending = ConcurrentHashMap.newKeySet();
    private final Sinks.Many<Map.Entry<String, String>> notifications =
            Sinks.many().multicast().directBestEffort();
    private final AtomicBoolean listening = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean isUnusable;
    private volatile @Nullable Statement running;

    private BridgedJdbcConnection(
            Source source, Connection connection, Connection driver, Database database, Duration replyTimeout)
            throws SQLException {
        this.source = source;
        this.connection = connection;
        this.database = database;
        this.settings = ChangedSettings.apply(
                connection, database, replyTimeout.plus(AFTER_REPLY_TIMEOUT), source.mayBePooled());
        source.restoreSchema(connection, database);
        this.product = new Product(
                connection.getMetaData().getDatabaseProductName(),
                connection.getMetaData().getDatabaseProductVersion());
        this.driver = driver;
        this.showsNotifications = PgJdbc.IS_PRESENT && PgJdbc.Driver.isBehind(connection);
        this.handshakeSessionId = JdbcDrivers.handshakeSessionId(driver);
        this.needsTransaction = database == Database.POSTGRESQL
                && connection.getTransactionIsolation() != Connection.TRANSACTION_READ_COMMITTED;
        this.canceller = showsNotifications ? PgJdbc.Driver.canceller(connection) : this::cancelStatement;
    }

    /** Connects for each subscriber, which must not cancel. */
    static Mono<BridgedJdbcConnection> open(Source source, Database database, Duration replyTimeout) {
        return Threads.runAlone(() -> {
            Connection connection = source.open();
            Connection driver = connection;
            try {
                driver = JdbcConnections.unwrapPhysical(connection);
                return new BridgedJdbcConnection(source, connection, driver, database, replyTimeout);
            } catch (SQLException | RuntimeException e) {
                source.evict(connection, driver);
                connection.close();
                throw e;
            }
        });
    }

    @Override
    public JdbcStatement createStatement(String sql) {
        return new JdbcStatement(this, database, sql);
    }

    Mono<JdbcResult> execute(JdbcStatement statement) {
        return Mono.defer(() -> {
            Sinks.One<JdbcResult> reply = Sinks.one();
            pending.add(reply);
            calls.add(() -> {
                Runnable signal = Threads.outcome(() -> send(statement), reply::tryEmitValue, reply::tryEmitError);
                pending.remove(reply);
                return signal;
            });
            return reply.asMono();
        });
    }

    private JdbcResult send(JdbcStatement statement) throws SQLException {
        if (closed.get()) {
            throw JdbcFailure.closed();
        }
        try {
            return statement.send(connection, needsTransaction, sent -> running = sent);
        } catch (SQLException e) {
            if (closed.get()) {
                markUnusable(); // no backend judges this error any more
            }
            throw e;
        } finally {
            running = null;
        }
    }

    @Override
    public Mono<Void> cancelRequest() {
        return Threads.runAlone(canceller);
    }

    private @Nullable Void cancelStatement() throws SQLException {
        Statement statement = running;
        if (statement != null) {
            statement.cancel();
        }
        return null;
    }

    @Override
    public Optional<DriverSocket> socket() {
        return JdbcSocket.of(driver);
    }

    @Override
    public Optional<Flux<String>> notifications(String channel) {
        if (!showsNotifications) {
            return Optional.empty();
        }
        settings.listensTo(channel);
        Mono<String> start = Mono.fromRunnable(() -> {
            if (listening.compareAndSet(false, true)) {
                calls.add(this::listen);
            }
        });
        return Optional.of(notifications
                .asFlux()
                .onBackpressureBuffer()
                .filter(notification -> notification.getKey().equals(channel))
                .map(Map.Entry::getValue)
                .mergeWith(start));
    }

    /** Waits for notifications until another call needs the connection, and then queues itself behind that call. */
    private @Nullable Runnable listen() {
        if (closed.get()) {
            return notifications::tryEmitComplete;
        }
        try {
            do {
                PgJdbc.Driver.notifications(connection, LISTEN_MILLIS).forEach(notifications::tryEmitNext);
            } while (!calls.hasWaiting());
            calls.add(this::listen);
            return null;
        } catch (SQLException e) {
            markUnusable();
            close().subscribe();
            return () -> notifications.tryEmitError(new JdbcFailure(e));
        }
    }

    @Override
    public long handshakeSessionId() {
        return handshakeSessionId;
    }

    @Override
    public ConnectionMetadata getMetadata() {
        return product;
    }

    @Override
    public void markUnusable() {
        isUnusable = true;
    }

    boolean isClosed() {
        return closed.get();
    }

    @Override
    public Mono<Boolean> validate(ValidationDepth depth) {
        return Mono.fromSupplier(() -> !isClosed());
    }

    /** Waits for the driver only if the connection is idle. */
    @Override
    public Mono<Void> close() {
        return Mono.defer(() -> {
            if (!closed.compareAndSet(false, true)) {
                return Mono.empty();
            }
            boolean isIdle = pending.isEmpty();
            Mono<Void> done = Mono.<Void>create(
                            sink -> calls.add(() -> Threads.outcome(this::disconnect, sink::success, sink::error)))
                    .doOnError(e -> LOG.debug("Could not close a database connection", e))
                    .onErrorComplete()
                    .cache();
            done.subscribe();
            pending.forEach(reply -> reply.tryEmitError(JdbcFailure.closed()));
            return isIdle ? done : Mono.empty();
        });
    }

    /** A session returns to the application's pool as it was borrowed, or is evicted. (G10) */
    private @Nullable Void disconnect() throws SQLException {
        try (connection) {
            if (source.mayBePooled() && (isUnusable || !tryRestore())) {
                source.evict(connection, driver);
            }
        }
        return null;
    }

    private boolean tryRestore() {
        try {
            settings.restore();
            return true;
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Could not restore the settings of a database connection", e);
            return false;
        }
    }

    private record Product(String getDatabaseProductName, String getDatabaseVersion) implements ConnectionMetadata {}
}
