package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.fence.Update;
import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.GuardSession;
import io.reactivelock.fencing.r2dbc.GuardSubject;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.OnceSubject;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.sql.DataSource;
import reactor.core.publisher.Mono;

/**
 * The guard over JDBC. The scenarios do not block, so they call the protocol on this driver's sessions. That includes
 * updates and operations, for which the public class has no method.
 */
final class JdbcSubject implements GuardSubject {
    /** Completes when the current thread's statement has passed the guard, and has reached the driver. */
    private static final ThreadLocal<CompletableFuture<Void>> SENT = ThreadLocal.withInitial(CompletableFuture::new);

    private final GuardDatabase database;
    private final DataSource connections;
    private final HikariDataSource hikari;
    private final JdbcFencingGuard guard;
    private final JdbcPool pool;
    private final SqlGuard<JdbcSession> protocol;

    JdbcSubject(GuardDatabase database, DataSource connections, HikariDataSource hikari, FencingGuardOptions options) {
        this.database = database;
        this.connections = connections;
        this.hikari = hikari;
        this.guard = JdbcFencingGuard.create((DataSource) watched(DataSource.class, hikari), options);
        FencedDatabase known = guard.lazyDatabase().select(database instanceof MySqlGuardDatabase);
        this.pool = known.pool();
        this.protocol = known.guard();
    }

    private static Object watched(Class<?> type, Object target) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return self == arguments[0];
            }
            if (method.getName().equals("execute")) {
                SENT.get().complete(null);
            }
            try {
                Object value = method.invoke(target, arguments);
                Class<?> returned = method.getReturnType();
                return returned == Connection.class || Statement.class.isAssignableFrom(returned)
                        ? watched(returned, value)
                        : value;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    @Override
    public GuardSubject with(FencingGuardOptions options) {
        return new JdbcSubject(database, connections, hikari, options);
    }

    @Override
    public Mono<Void> createSchema() {
        return protocol.createSchema();
    }

    @Override
    public Mono<Void> verifySchema() {
        return protocol.verifySchema();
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
        return protocol.check(((Session) session).wire, resource, token);
    }

    @Override
    public Mono<Void> check(GuardSession session, Map<String, FencingToken> tokens) {
        return protocol.check(((Session) session).wire, tokens);
    }

    @Override
    public <T> Mono<T> write(String resource, FencingToken token, Function<GuardSession, Mono<T>> work) {
        return protocol.write(resource, token, null, lending(work));
    }

    @Override
    public <T> Mono<T> writeOnce(
            String resource, FencingToken token, String operation, Function<GuardSession, Mono<T>> work) {
        return protocol.write(resource, token, operation, lending(work));
    }

    private static <T> Function<JdbcSession, Mono<T>> lending(Function<GuardSession, Mono<T>> work) {
        return session -> work.apply(new Session(session.workConnection(), session, true));
    }

    @Override
    public Mono<Void> enforce(String table, String expression) {
        return protocol.enforce(table, expression);
    }

    @Override
    public Mono<Void> lift(String table) {
        return protocol.lift(table);
    }

    @Override
    public Mono<Long> deleteOldFences(Duration age) {
        return protocol.deleteOldFences(age);
    }

    @Override
    public Mono<Long> update(String resource, FencingToken token, String sql, Object... parameters) {
        return protocol.update(resource, token, database.sql(sql))
                .run()
                .apply(new Update.Values(List.of(parameters), true));
    }

    @Override
    public <T> Mono<T> withLock(LockClient locks, LockRequest request, Function<FencingToken, Mono<T>> work) {
        return guard.withLock(locks, request, lease -> work.apply(lease.token()));
    }

    @Override
    public OnceSubject once(String consumer) {
        return new Once(new SqlOnce<>(new CallRunner<>(pool, guard.options()), consumer, false));
    }

    @Override
    public Throwable thrownBy(Supplier<?> call) {
        return assertThatThrownBy(call::get).actual();
    }

    @Override
    public GuardSession connect() {
        return session(connections).blockOptional().orElseThrow();
    }

    @Override
    public Mono<GuardSession> borrow() {
        return session(hikari);
    }

    private Mono<GuardSession> session(DataSource source) {
        return JdbcCalls.on(JdbcCalls.EXECUTOR, () -> {
            Connection connection = source.getConnection();
            return new Session(connection, JdbcSession.ofCaller(pool, connection), false);
        });
    }

    @Override
    public int borrowed() {
        HikariPoolMXBean counts = hikari.getHikariPoolMXBean();
        return counts.getActiveConnections() + counts.getThreadsAwaitingConnection();
    }

    @Override
    public String sqlState(Throwable error) {
        return error instanceof SQLException answer ? Objects.requireNonNullElse(answer.getSQLState(), "") : "";
    }

    @Override
    public Mono<Void> close() {
        return Mono.fromRunnable(hikari::close);
    }

    private record Once(SqlOnce<JdbcSession> once) implements OnceSubject {
        @Override
        public OnceSubject maxWait(Duration value) {
            return new Once(once.maxWait(value));
        }

        @Override
        public OnceSubject maxResult(int value) {
            return new Once(once.maxResult(value));
        }

        @Override
        public <T> Mono<T> run(String operation, Function<GuardSession, Mono<T>> work) {
            return once.run(operation, lending(work));
        }

        @Override
        public Mono<String> remember(String operation, Function<GuardSession, Mono<String>> work) {
            return once.remember(operation, lending(work));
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

    private record Session(Connection jdbc, JdbcSession wire, boolean isLent) implements GuardSession {
        /** A subscription of the work returns when its statement runs, as a thread's call would have begun by then. */
        private <T> Mono<T> call(Call<T> call) {
            if (!isLent) {
                return Mono.defer(() -> {
                    CompletableFuture<T> value = new CompletableFuture<>();
                    return wire.enqueue(() -> value.complete(call.run())).then(Mono.fromFuture(value));
                });
            }
            return Mono.defer(() -> {
                CompletableFuture<Void> sent = new CompletableFuture<>();
                Mono<T> result = JdbcCalls.on(JdbcCalls.EXECUTOR, () -> {
                            SENT.set(sent);
                            try {
                                return call.run();
                            } finally {
                                sent.complete(null);
                            }
                        })
                        .onErrorMap(e -> e.getCause() instanceof FencingException, Throwable::getCause)
                        .cache();
                result.onErrorComplete().subscribe();
                sent.join();
                return result;
            });
        }

        private Mono<Void> step(JdbcCalls.Step step) {
            return call(() -> {
                        step.run();
                        return true;
                    })
                    .then();
        }

        /** JDBC has no begin. A change of the mode would be one in the work, but would last beyond a transaction. */
        @Override
        public Mono<Void> begin() {
            return isLent ? step(() -> jdbc.setAutoCommit(true)) : run("START TRANSACTION");
        }

        @Override
        public Mono<Void> commit() {
            return isLent ? step(jdbc::commit) : run("COMMIT");
        }

        @Override
        public Mono<Void> rollback() {
            return isLent ? step(jdbc::rollback) : run("ROLLBACK");
        }

        @Override
        public Mono<Void> run(String sql, Object... parameters) {
            return step(() -> {
                try (PreparedStatement statement = jdbc.prepareStatement(sql.replaceAll("\\$\\d", "?"))) {
                    for (int i = 0; i < parameters.length; i++) {
                        statement.setObject(i + 1, parameters[i]);
                    }
                    statement.execute();
                }
            });
        }

        @Override
        public Mono<String> text(String sql) {
            return call(() -> {
                try (Statement statement = jdbc.createStatement()) {
                    statement.execute(sql);
                    ResultSet row = statement.getResultSet();
                    row.next();
                    return String.valueOf(row.getObject(1));
                }
            });
        }

        /** A JDBC driver reads nothing while it is idle. The guard must ask the server, so no wait is needed. */
        @Override
        public Mono<Boolean> showsItsClose() {
            return Mono.just(true);
        }

        @Override
        public GuardSession wrapped() {
            return new Session((Connection) watched(Connection.class, jdbc), wire, isLent);
        }

        @Override
        public Mono<Void> close() {
            return step(jdbc::close);
        }
    }
}
