package io.reactivelock.fencing.mutiny;

import io.reactivelock.fencing.internal.session.Handle;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Transaction;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/**
 * A work's connection that shows the guard's transaction. Hibernate flushes before a query only inside a transaction,
 * and the client sees none that began with plain SQL.
 */
final class OpenTransaction extends Handle {
    private OpenTransaction(SqlConnection handle, RequestBarrier barrier) {
        super(handle, barrier);
    }

    static SqlConnection around(SqlConnection handle, RequestBarrier barrier) {
        Class<?>[] type = {SqlConnection.class};
        return (SqlConnection) Proxy.newProxyInstance(
                SqlConnection.class.getClassLoader(), type, new OpenTransaction(handle, barrier));
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        if (!method.getName().equals("transaction")) {
            return method.invoke(target, arguments);
        }
        Class<?>[] type = {Transaction.class};
        return barrier.isRevoked()
                ? null
                : Proxy.newProxyInstance(Transaction.class.getClassLoader(), type, (proxy, ending, values) -> {
                    throw barrier.reject(ending.getName());
                });
    }
}
