package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.fencing.internal.Handle;
import io.reactivelock.fencing.internal.StatementKind;
import io.reactivelock.fencing.internal.UserStatement;
import java.lang.reflect.Method;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/** A connection, statement or batch of a {@link LeasedConnection}, which decides on each request when it is subscribed. */
final class LeasedHandle extends Handle {
    private final LeasedConnection connection;
    private volatile UserStatement statement;

    private LeasedHandle(Object target, LeasedConnection connection, UserStatement statement) {
        super(target, connection.gate());
        this.connection = connection;
        this.statement = statement;
    }

    static Connection of(LeasedConnection connection) {
        return (Connection)
                new LeasedHandle(connection.real(), connection, UserStatement.NONE).proxy(R2dbcHandle.INTERFACES);
    }

    LeasedConnection connection() {
        return connection;
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        String name = method.getName();
        if (!(target instanceof Connection real)) {
            if (name.equals("add") && target instanceof Batch) {
                statement = connection.read(statement, arguments[0]);
            }
            if (name.equals("add") && target instanceof Statement) {
                statement = statement.then(StatementKind.SERIES);
            }
            return lent(method.invoke(target, arguments), statement);
        }
        return switch (name) {
            case "beginTransaction" ->
                connection.begin(arguments == null ? null : (TransactionDefinition) arguments[0]);
            case "commitTransaction" -> connection.commit();
            case "rollbackTransaction" -> connection.rollBack();
            case "setAutoCommit" -> connection.setAutoCommit(Boolean.TRUE.equals(arguments[0]));
            case "isAutoCommit" -> connection.isAutoCommit();
            case "createSavepoint" -> {
                Publisher<?> validated = (Publisher<?>) method.invoke(target, arguments);
                yield R2dbcHandle.like(validated, connection.createSavepoint(String.valueOf(arguments[0])));
            }
            case "setTransactionIsolationLevel" -> {
                Publisher<?> request =
                        (Publisher<?>) method.invoke(R2dbcHandle.receiver(real, method, connection.gate()), arguments);
                yield R2dbcHandle.like(request, connection.setIsolation(request));
            }
            case "close" -> connection.close();
            case "validate" -> connection.validate((ValidationDepth) Objects.requireNonNull(arguments[0], "depth"));
            case "getNotifications", "cancelRequest" -> method.invoke(target, arguments);
            default -> {
                Object value = method.invoke(R2dbcHandle.receiver(real, method, connection.gate()), arguments);
                Object lent = lent(
                        value,
                        switch (name) {
                            case "createStatement" -> connection.read(UserStatement.NONE, arguments[0]);
                            case "copyIn" -> UserStatement.WRITING;
                            default -> UserStatement.NONE;
                        });
                yield R2dbcHandle.fits(lent, method, arguments) ? lent : connection.exposing(value);
            }
        };
    }

    private @Nullable Object lent(@Nullable Object value, UserStatement of) {
        if (value instanceof Publisher<?> request) {
            return R2dbcHandle.like(request, connection.send(target, request, of));
        }
        return value == null || value == target
                ? value
                : new LeasedHandle(value, connection, of).proxy(R2dbcHandle.INTERFACES);
    }
}
