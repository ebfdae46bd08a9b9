package io.reactivelock.quarkus.internal;

import io.reactivelock.fencing.FencingGuardException;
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
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stands inside a reactive pool, where it sees the calls of each injected form of that pool, and of Hibernate's own
 * sessions. Under a fenced {@code Uni}, the guard's pool uses the {@link JoinedTransaction}, and any other pool rejects
 * writes. Elsewhere, calls pass unchanged.
 */
final class ReactivePoolFence implements InvocationHandler {
    private final Datasource<Pool> datasource;
    private final Pool pool;

    /** Builds a query on a client. */
    private interface Recipe {
        Object on(SqlClient client) throws Throwable;
    }

    private ReactivePoolFence(Datasource<Pool> datasource, Pool pool) {
        this.datasource = datasource;
        this.pool = pool;
    }

    static void install(Datasource<Pool> datasource) {
        try {
            ClientInternals.decorate(datasource.pool(), inner -> (Pool) Proxies.create(
                    new ReactivePoolFence(datasource, inner), Pool.class, SqlClientInternal.class, Supplier.class));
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
                : pool.getConnection().map(this::rejectingWrites);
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
                    }
                    return Proxies.forward(recipe.on(guarded == null ? pool : guarded), method, arguments);
                },
                type);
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
        if (StatementText.hasWrite(sql)) {
            throw new FencingGuardException(
                    FencingGuardException.Kind.PERMANENT,
                    datasource.rejection("a Uni has one guarded transaction, which is in another datasource"),
                    null);
        }
    }

    /** Vert.x 4 has each asynchronous method twice: with a future, and with a callback as its only parameter. */
    @SuppressWarnings("unchecked") // both forms have the same type of result
    static <T> @Nullable Object reply(Future<T> result, Method method, @Nullable Object[] arguments) {
        if (method.getParameterCount() == 0) {
            return result;
        }
        if (arguments[0] != null) {
            result.onComplete((Handler<AsyncResult<T>>) arguments[0]);
        }
        return null;
    }
}
