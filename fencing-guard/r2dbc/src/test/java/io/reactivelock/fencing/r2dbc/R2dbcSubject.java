package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcBadGrammarException;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.tools.Once;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The guard over R2DBC. */
public record R2dbcSubject(
        GuardDatabase database, ConnectionFactory connections, ConnectionPool pool, R2dbcFencingGuard guard)
        implements GuardSubject {
    /** The SQLSTATEs that r2dbc-mysql does not pass on, by error number. */
    private static final Map<Integer, String> DROPPED_STATES = Map.of(1792, "25006", 31105, "FG005");

    public static R2dbcSubject open(
            GuardDatabase database, String host, int port, int connections, Map<String, String> settings) {
        ConnectionFactory factory = database.sessions(host, port, settings);
        ConnectionPool pool = Database.pool(factory, connections);
        return new R2dbcSubject(database, factory, pool, R2dbcFencingGuard.create(pool));
    }

    static GuardPair<Database> onPostgres() {
        return new GuardPair<>(Database.shared(), R2dbcSubject::open);
    }

    @Override
    public GuardSubject with(FencingGuardOptions options) {
        return new R2dbcSubject(database, connections, pool, R2dbcFencingGuard.create(pool, options));
    }

    @Override
    public Mono<Void> createSchema() {
        return guard.createSchema();
    }

    @Override
    public Mono<Void> verifySchema() {
        return guard.verifySchema();
    }

    @Override
    public Mono<Void> advance(String resource, FencingToken token) {
        return guard.advance(resource, token);
    }

    @Override
    public Mono<Void> advance(Map<String, FencingToken> tokens) {
        return guard.advance(tokens);
    }

    @Override
    public Mono<Boolean> fenceOff(String resource, long upTo) {
        return guard.fenceOff(resource, upTo);
    }

    @Override
    public Mono<FencingToken> highestToken(String resource) {
        return guard.highestToken(resource);
    }

    @Override
    public Mono<Void> check(GuardSession session, String resource, FencingToken token) {
        return guard.check(((R2dbcSession) session).connection(), resource, token);
    }

    @Override
    public Mono<Void> check(GuardSession session, Map<String, FencingToken> tokens) {
        return guard.check(((R2dbcSession) session).connection(), tokens);
    }

    @Override
    public <T> Mono<T> write(String resource, FencingToken token, Function<GuardSession, Mono<T>> work) {
        return guard.write(resource, token, connection -> work.apply(new R2dbcSession(connection)));
    }

    @Override
    public <T> Mono<T> writeOnce(
            String resource, FencingToken token, String operation, Function<GuardSession, Mono<T>> work) {
        return guard.writeOnce(resource, token, operation, connection -> work.apply(new R2dbcSession(connection)));
    }

    @Override
    public Mono<Void> enforce(String table, String expression) {
        return guard.enforce(table, expression);
    }

    @Override
    public Mono<Void> lift(String table) {
        return guard.lift(table);
    }

    @Override
    public Mono<Long> deleteOldFences(Duration age) {
        return guard.deleteOldFences(age);
    }

    @Override
    public Mono<Long> update(String resource, FencingToken token, String sql, Object... parameters) {
        return guard.update(resource, token, database.sql(sql), statement -> bind(statement, parameters));
    }

    @Override
    public <T> Mono<T> withLock(LockClient locks, LockRequest request, Function<FencingToken, Mono<T>> work) {
        return guard.withLock(locks, request, lease -> work.apply(lease.token()));
    }

    @Override
    public boolean hasLockAndWrite() {
        return true;
    }

    @Override
    public <T> Mono<T> lockAndWrite(LockClient locks, LockRequest request, Function<GuardSession, Mono<T>> work) {
        return guard.lockAndWrite(locks, request, connection -> work.apply(new R2dbcSession(connection)));
    }

    private static Statement bind(Statement statement, Object... parameters) {
        for (int i = 0; i < parameters.length; i++) {
            statement.bind(i, parameters[i]);
        }
        return statement;
    }

    @Override
    public OnceSubject once(String consumer) {
        return new R2dbcOnce(Once.create(pool, consumer, guard.options()));
    }

    @Override
    public Throwable thrownBy(Supplier<?> call) {
        return assertThatThrownBy(call::get).actual();
    }

    @Override
    public GuardSession connect() {
        return new R2dbcSession(
                Objects.requireNonNull(Mono.from(connections.create()).block(PATIENCE)));
    }

    @Override
    public Mono<GuardSession> borrow() {
        return pool.create().map(R2dbcSession::new);
    }

    @Override
    public int borrowed() {
        var metrics = pool.getMetrics().orElseThrow();
        return metrics.acquiredSize() + metrics.pendingAcquireSize();
    }

    @Override
    public String sqlState(Throwable error) {
        return error instanceof R2dbcException answer
                ? Objects.requireNonNullElse(
                        answer.getSqlState(), DROPPED_STATES.getOrDefault(answer.getErrorCode(), ""))
                : "";
    }

    @Override
    public Mono<Void> close() {
        return pool.close();
    }

    private record R2dbcOnce(Once once) implements OnceSubject {
        @Override
        public OnceSubject maxWait(Duration value) {
            return new R2dbcOnce(once.maxWait(value));
        }

        @Override
        public OnceSubject maxResult(int value) {
            return new R2dbcOnce(once.maxResult(value));
        }

        @Override
        public <T> Mono<T> run(String operation, Function<GuardSession, Mono<T>> work) {
            return once.run(operation, connection -> work.apply(new R2dbcSession(connection)));
        }

        @Override
        public Mono<String> remember(String operation, Function<GuardSession, Mono<String>> work) {
            return once.remember(operation, connection -> work.apply(new R2dbcSession(connection)));
        }

        @Override
        public Mono<Long> forgetAllConsumers(Duration age) {
            return once.forgetAllConsumers(age);
        }

        @Override
        public Mono<Long> forgetOwn(Duration age) {
            return once.forgetOwn(age);
        }
    }

    record R2dbcSession(Connection connection) implements GuardSession {
        @Override
        public Mono<Void> begin() {
            return Mono.defer(() -> Mono.from(connection.beginTransaction()))
                    // both drivers send BEGIN, which opens a block in MariaDB's mode ORACLE
                    .onErrorResume(R2dbcBadGrammarException.class, e -> run("START TRANSACTION"));
        }

        @Override
        public Mono<Void> commit() {
            return Mono.defer(() -> Mono.from(connection.commitTransaction()));
        }

        @Override
        public Mono<Void> rollback() {
            return Mono.defer(() -> Mono.from(connection.rollbackTransaction()));
        }

        @Override
        public Mono<Void> run(String sql, Object... parameters) {
            return Flux.defer(() ->
                            bind(connection.createStatement(sql), parameters).execute())
                    .flatMap(result -> result.getRowsUpdated())
                    .then();
        }

        @Override
        public Mono<String> text(String sql) {
            return Flux.defer(() -> connection.createStatement(sql).execute())
                    .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                    .single();
        }

        @Override
        public Mono<Boolean> showsItsClose() {
            return Mono.defer(() -> Mono.from(connection.validate(ValidationDepth.LOCAL)))
                    .map(isOpen -> !isOpen);
        }

        @Override
        public GuardSession wrapped() {
            return new R2dbcSession((Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Connection.class},
                    (self, method, args) -> method.invoke(connection, args)));
        }

        @Override
        public Mono<Void> close() {
            return Mono.from(connection.close());
        }
    }
}
