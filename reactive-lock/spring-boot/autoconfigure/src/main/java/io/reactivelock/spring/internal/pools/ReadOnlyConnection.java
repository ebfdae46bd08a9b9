package io.reactivelock.spring.internal.pools;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Option;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.text.StatementText;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.support.AopUtils;

/**
 * Declares each transaction of an unfenced R2DBC connection READ ONLY, so that the server rejects a lock holder's
 * writes. Spring's default is READ WRITE, which would even override a read-only session.
 *
 * @param rejection the reason with which a recognised write fails, or null if the session is read-only. Such a write could
 *     otherwise run in auto-commit mode
 */
record ReadOnlyConnection(Connection delegate, @Nullable String rejection) implements InvocationHandler {
    private static final Object[] NONE = {};

    Connection proxy() {
        Class<?>[] types = {Connection.class, Wrapped.class};
        return (Connection) Proxy.newProxyInstance(Connection.class.getClassLoader(), types, this);
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        Object first = arguments == null ? null : arguments[0];
        return switch (method.getName()) {
            case "equals" -> proxy == first;
            case "unwrap" -> first == null ? delegate : InvocationHandler.invokeDefault(proxy, method, first);
            case "beginTransaction" -> delegate.beginTransaction(new ReadOnly((TransactionDefinition) first));
            case "createStatement" -> delegate.createStatement(requireNoWrite((String) Objects.requireNonNull(first)));
            case "createBatch" -> createBatch();
            default -> AopUtils.invokeJoinpointUsingReflection(delegate, method, arguments == null ? NONE : arguments);
        };
    }

    private record ReadOnly(@Nullable TransactionDefinition others) implements TransactionDefinition {
        @Override
        public <T> @Nullable T getAttribute(Option<T> option) {
            if (READ_ONLY.equals(option)) {
                return option.cast(true);
            }
            return others == null ? null : others.getAttribute(option);
        }
    }

    private String requireNoWrite(String sql) {
        if (rejection != null && (StatementText.hasWrite(sql) || callsPostgresProcedure(sql))) {
            throw new FencingGuardException(FencingGuardException.Kind.PERMANENT, rejection, null);
        }
        return sql;
    }

    /** In a transaction, the server decides, so a procedure that only reads can run there. */
    private boolean callsPostgresProcedure(String sql) {
        return StatementText.hasProcedureCall(sql)
                && delegate.isAutoCommit()
                && delegate.getMetadata().getDatabaseProductName().contains("PostgreSQL");
    }

    private Batch createBatch() {
        Batch batch = delegate.createBatch();
        return new Batch() {
            @Override
            public Batch add(String sql) {
                batch.add(requireNoWrite(sql));
                return this;
            }

            @Override
            public Publisher<? extends Result> execute() {
                return batch.execute();
            }
        };
    }
}
