package io.reactivelock.quarkus.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.text.StatementText;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Query;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.impl.SqlClientInternal;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stands inside a reactive pool, where it sees the calls of each injected form of that pool, and of Hibernate's own
 * sessions. Under a fenced {@code Uni}, the guard's pool uses the {@link JoinedTransaction}, and any other pool rejects
 * writes, and waits if it leads to a replica. Elsewhere, calls pass unchanged.
 */
record ReactivePoolFence(Datasource<Pool> datasource, Pool pool, ReactiveReplica replica) implements InvocationHandler {
    /** Builds a query on a client. */
    private interface Recipe {
        Object on(SqlClient client) throws Throwable;
    }

    private ReactivePoolFence(Datasource<Pool> datasource, Pool pool, FencingGuardOptions options) {
        this(datasource, pool, new ReactiveReplica(datasource.names().getFirst(), pool, options));
    }

    static void install(Datasource<Pool> datasource, FencingGuardOptions options) {
        try {
            ClientInternals.decorate(datasource.pool(), inner -> (Pool) Proxies.create(
                    new ReactivePoolFence(datasource, inner, options),
                    Pool.class,
                    SqlClientInternal.class,
                    Supplier.class));
        } catch (ReflectiveOperationException e) {
            throw datasource.invisible("it is not the pool of a supported Vert.x SQL client (" + e.getMessage() + ")");
        }
    }

    @Override
    @SuppressWarnings("unchecked") // the last parameter of withTransaction
    public @Nullable Object invoke(Object self, Method method, @Nullable Object[] arguments) throws Throwable {
        return switch (method.getName()) {
            case "get" -> pool;
            case "query", "preparedQuery" -> query(method, arguments);
            case "getConnection" -> {
                JoinedTransaction joined = JoinedTransaction.current();
                yield joined == null
                        ? Proxies.forward(pool, method, arguments)
                        : reply(connect(joined), method, arguments);
            }
            // The outer pool passes on only the form with a TransactionPropagation.
            case "withTransaction" ->
                JoinedTransaction.current() == null
                        ? Proxies.forward(pool, method, arguments)
                        : datasource.pool().withTransaction((Function<SqlConnection, Future<Object>>) arguments[1]);
            default -> Proxies.forward(pool, method, arguments);
        };
    }

    private Future<SqlConnection> connect(JoinedTransaction joined) {
        SqlConnection guarded = joined.borrowFrom(pool);
        return guarded != null
                ? Future.succeededFuture(guarded)
                : replica.connect(joined.tokens()).map(this::rejectingWrites);
    }

    private Object query(Method method, @Nullable Object[] arguments) throws NoSuchMethodException {
        Method ofClient = SqlClient.class.getMethod(method.getName(), method.getParameterTypes());
        return lazyQuery(
                method.getReturnType(),
                (String) Objects.requireNonNull(arguments[0], "sql"),
                client -> Objects.requireNonNull(Proxies.forward(client, ofClient, arguments)));
    }

    /** Chooses the connection at each execution, because a query can be built outside the method that runs it. */
    private Object lazyQuery(Class<?> type, String sql, Recipe recipe) {
        return Proxies.create(
                (self, method, arguments) -> {
                    Recipe next =
                            client -> Objects.requireNonNull(Proxies.forward(recipe.on(client), method, arguments));
                    if (Query.class.isAssignableFrom(method.getReturnType())) {
                        return lazyQuery(type, sql, next);
                    }
                    JoinedTransaction joined = JoinedTransaction.current();
                    SqlConnection guarded = joined == null ? null : joined.borrowFrom(pool);
                    if (joined != null && guarded == null) {
                        requireRead(sql);
                        if (replica.mayLag() && method.getName().startsWith("execute")) {
                            return executeOnReplica(joined, recipe, method, arguments);
                        }
                    }
                    return Proxies.forward(recipe.on(guarded == null ? pool : guarded), method, arguments);
                },
                type);
    }

    /** Runs a query on the connection that has shown the tokens. It calls the form of the method that has no callback. */
    private @Nullable Object executeOnReplica(
            JoinedTransaction joined, Recipe recipe, Method method, @Nullable Object @Nullable [] arguments)
            throws NoSuchMethodException {
        int values = method.getParameterCount() - (hasCallback(method) ? 1 : 0);
        Method execute = method.getDeclaringClass()
                .getMethod(method.getName(), Arrays.copyOf(method.getParameterTypes(), values));
        @Nullable Object[] all = arguments == null ? new Object[0] : arguments;
        Future<?> rows = replica.connect(joined.tokens()).compose(connection -> {
            Future<?> result;
            try {
                result = (Future<?>) Objects.requireNonNull(
                        Proxies.forward(recipe.on(connection), execute, Arrays.copyOf(all, values)));
            } catch (Throwable e) {
                result = Future.failedFuture(e);
            }
            return result.onComplete(_ -> connection.close());
        });
        return reply(rows, method, all);
    }

    private SqlConnection rejectingWrites(SqlConnection connection) {
        return (SqlConnection) Proxies.create(
                (self, method, arguments) -> {
                    if (arguments != null && arguments[0] instanceof String sql) {
                        requireRead(sql);
                    }
                    return Proxies.forward(connection, method, arguments);
                },
                SqlConnection.class,
                SqlClientInternal.class);
    }

    private void requireRead(String sql) {
        if (StatementText.hasWrite(sql) || (StatementText.hasProcedureCall(sql) && ClientInternals.isPostgres(pool))) {
            throw new FencingGuardException(
                    FencingGuardException.Kind.PERMANENT,
                    datasource.rejection(
                            "a Uni has one guarded transaction, which is in another datasource or began before the lock"),
                    null);
        }
    }

    /** Vert.x 4 has each asynchronous method twice: with a future, and with a callback as its last parameter. */
    @SuppressWarnings("unchecked") // both forms have the same type of result
    static <T> @Nullable Object reply(Future<T> result, Method method, @Nullable Object[] arguments) {
        if (!hasCallback(method)) {
            return result;
        }
        if (arguments[arguments.length - 1] instanceof Handler<?> callback) {
            result.onComplete((Handler<AsyncResult<T>>) callback);
        }
        return null;
    }

    private static boolean hasCallback(Method method) {
        return method.getReturnType() == void.class;
    }
}
