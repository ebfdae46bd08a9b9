package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A stand-in for a connection, and for each of its objects that can send or that leads back to it. This class knows
 * JDBC's methods, and a subclass decides what may be sent. Only {@code unwrap} returns an object of the driver.
 */
abstract class ConnectionHandle {
    final Connection real;
    private @Nullable Connection proxy;

    ConnectionHandle(Connection real) {
        this.real = real;
    }

    /** Runs the application's SQL, which is several texts for a batch. */
    abstract @Nullable Object execute(@Nullable Statement running, List<String> sql, Call<?> call) throws SQLException;

    /**
     * Runs a call that belongs to a transaction, if auto-commit is off.
     *
     * @param exposes whether the application gets an object of the driver, through which it can write unseen
     */
    abstract @Nullable Object join(boolean exposes, Call<?> call) throws SQLException;

    /** Runs a call that may use the network, but neither writes nor begins a transaction. */
    abstract @Nullable Object pass(Call<?> call) throws SQLException;

    /** Runs a method that ends a transaction or the connection, or that concerns their modes. */
    abstract @Nullable Object control(String method, @Nullable Object argument, Call<?> call) throws SQLException;

    /** Tells whether a result needs a stand-in even if it cannot write. That costs time for each row. */
    abstract boolean watchesResults();

    /** Returns the connection for the application. Call it once, before the connection is shared. */
    final Connection proxy() {
        proxy = (Connection) new OfConnection().as(Connection.class);
        return proxy;
    }

    static @Nullable ConnectionHandle behind(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                        && Proxy.getInvocationHandler(connection) instanceof OfConnection own
                ? own.handle()
                : null;
    }

    /** A close is never refused. It can use the network, so no interrupt may reach it. */
    private static @Nullable Object closing(Call<?> call) throws SQLException {
        return ThreadLeases.<@Nullable Object, SQLException>shielded(null, call::run);
    }

    private abstract class StandIn implements InvocationHandler {
        private final Object target;

        StandIn(Object target) {
            this.target = target;
        }

        abstract @Nullable Object call(Object self, Method method, @Nullable Object first, Call<?> call)
                throws SQLException;

        final Object as(Class<?> type) {
            return Proxy.newProxyInstance(ConnectionHandle.class.getClassLoader(), new Class<?>[] {type}, this);
        }

        @Override
        @SuppressWarnings("NullAway") // it does not read the type argument that lets a call return null
        public final @Nullable Object invoke(Object self, Method method, @Nullable Object @Nullable [] arguments)
                throws SQLException {
            Object first = arguments == null ? null : arguments[0];
            Call<@Nullable Object> call = () -> onTarget(method, arguments);
            try {
                return switch (method.getName()) {
                    case "equals" -> self == first;
                    case "hashCode" -> System.identityHashCode(self);
                    case "toString", "isWrapperFor", "isClosed" -> call.run();
                    case "getConnection" -> proxy;
                    case "unwrap" -> first instanceof Class<?> type && type.isInstance(self) ? self : join(true, call);
                    default -> call(self, method, first, call);
                };
            } catch (FencingException e) {
                throw JdbcCalls.asSql(e);
            }
        }

        private @Nullable Object onTarget(Method method, @Nullable Object @Nullable [] arguments) throws SQLException {
            try {
                return method.invoke(target, arguments);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("the methods of JDBC's interfaces are public", e);
            } catch (InvocationTargetException e) {
                if (e.getCause() instanceof RuntimeException unchecked) {
                    throw unchecked;
                }
                if (e.getCause() instanceof Error error) {
                    throw error;
                }
                throw e.getCause() instanceof SQLException checked ? checked : new SQLException(e.getCause());
            }
        }
    }

    private final class OfConnection extends StandIn {
        OfConnection() {
            super(real);
        }

        ConnectionHandle handle() {
            return ConnectionHandle.this;
        }

        @Override
        @Nullable
        Object call(Object self, Method method, @Nullable Object first, Call<?> call) throws SQLException {
            return switch (method.getName()) {
                // PostgreSQL's driver writes a large object when it is bound, so the transaction begins here
                case "createStatement", "prepareStatement", "prepareCall" ->
                    new OfStatement(
                                    (Statement) Objects.requireNonNull(join(false, call)),
                                    first instanceof String sql ? sql : null)
                            .as(method.getReturnType());
                case "getMetaData" -> new OfMetaData(Objects.requireNonNull(pass(call))).as(DatabaseMetaData.class);
                case "setSavepoint", "getSchema", "setSchema" -> join(false, call);
                case "rollback" -> first == null ? control("rollback", null, call) : pass(call);
                case "commit", "setAutoCommit", "getAutoCommit", "setReadOnly", "close" ->
                    control(method.getName(), first, call);
                case "abort" -> call.run();
                default -> pass(call);
            };
        }
    }

    private final class OfMetaData extends StandIn {
        OfMetaData(Object target) {
            super(target);
        }

        @Override
        @Nullable
        Object call(Object self, Method method, @Nullable Object first, Call<?> call) throws SQLException {
            return method.getReturnType() == ResultSet.class && join(false, call) instanceof ResultSet rows
                    ? new OfResult(rows, null, "").as(ResultSet.class)
                    : call.run();
        }
    }

    private final class OfStatement extends StandIn {
        private final Statement statement;
        private final @Nullable String prepared;
        private final List<String> batch = new ArrayList<>(0);
        private String last = "";

        OfStatement(Statement statement, @Nullable String prepared) {
            super(statement);
            this.statement = statement;
            this.prepared = prepared;
        }

        @Override
        @Nullable
        Object call(Object self, Method method, @Nullable Object first, Call<?> call) throws SQLException {
            Object value = switch (method.getName()) {
                case "execute", "executeQuery", "executeUpdate", "executeLargeUpdate" -> {
                    last = first instanceof String sql ? sql : String.valueOf(prepared);
                    yield execute(statement, List.of(last), call);
                }
                case "executeBatch", "executeLargeBatch" -> executeBatch(call);
                case "addBatch" -> {
                    if (first instanceof String sql) {
                        batch.add(sql);
                    }
                    yield call.run();
                }
                case "clearBatch" -> {
                    batch.clear();
                    yield call.run();
                }
                case "getMoreResults", "getMetaData", "getParameterMetaData" -> pass(call);
                case "close" -> closing(call);
                default -> call.run();
            };
            return value instanceof ResultSet rows
                            && (watchesResults() || statement.getResultSetConcurrency() == ResultSet.CONCUR_UPDATABLE)
                    ? new OfResult(rows, self, last).as(ResultSet.class)
                    : value;
        }

        /** A refused batch stays in the driver, so its texts stay here too. */
        private @Nullable Object executeBatch(Call<?> call) throws SQLException {
            List<String> texts = new ArrayList<>(batch);
            if (prepared != null) {
                texts.add(prepared);
            }
            return execute(statement, texts, () -> {
                batch.clear();
                return call.run();
            });
        }
    }

    private final class OfResult extends StandIn {
        private final @Nullable Object statement;
        private final String query;

        OfResult(ResultSet rows, @Nullable Object statement, String query) {
            super(rows);
            this.statement = statement;
            this.query = query;
        }

        @Override
        @Nullable
        Object call(Object self, Method method, @Nullable Object first, Call<?> call) throws SQLException {
            return switch (method.getName()) {
                case "getStatement" -> statement;
                // the query names the table, which may be an enforced one
                case "insertRow", "updateRow", "deleteRow" -> execute(null, List.of("UPDATE " + query), call);
                case "next", "refreshRow" -> pass(call);
                case "close" -> closing(call);
                default -> call.run();
            };
        }
    }
}
