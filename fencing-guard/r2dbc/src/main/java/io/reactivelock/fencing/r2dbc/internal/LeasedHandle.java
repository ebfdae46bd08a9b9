package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.fencing.internal.session.Handle;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/** A connection, statement or batch of a {@link FencedR2dbcConnection}, which decides on each request when it is subscribed. */
final class LeasedHandle extends Handle {
    private final FencedR2dbcConnection connection;

    /** The effects of all texts, unless the target is a statement. */
    private volatile UserStatement statement;

    private final @Nullable RecordedStatement recorded;

    /** The texts of a batch. */
    private final List<String> texts;

    private LeasedHandle(
            Object target,
            FencedR2dbcConnection connection,
            UserStatement statement,
            @Nullable RecordedStatement recorded) {
        super(target, connection.gate());
        this.connection = connection;
        this.statement = statement;
        this.recorded = recorded;
        this.texts = target instanceof Batch ? new ArrayList<>() : List.of();
    }

    static Connection of(FencedR2dbcConnection connection) {
        return (Connection)
                new LeasedHandle(connection.real(), connection, UserStatement.NONE, null).proxy(R2dbcHandle.INTERFACES);
    }

    FencedR2dbcConnection connection() {
        return connection;
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        String name = method.getName();
        if (!(target instanceof Connection real)) {
            return recorded == null ? ofOther(method, arguments) : ofStatement(recorded, method, arguments);
        }
        return switch (name) {
            case "beginTransaction" ->
                connection.begin(arguments == null ? null : (TransactionDefinition) arguments[0]);
            case "commitTransaction" -> connection.commit();
            case "rollbackTransaction" -> connection.rollBack();
            case "setAutoCommit" -> connection.setAutoCommit(Boolean.TRUE.equals(arguments[0]));
            case "isAutoCommit" -> connection.showsAutoCommit();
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
            case "cancelRequest" -> connection.cancelRequest((Publisher<?>) method.invoke(target, arguments));
            case "getNotifications" -> method.invoke(target, arguments);
            case "createStatement" -> {
                Object created = method.invoke(R2dbcHandle.receiver(real, method, connection.gate()), arguments);
                RecordedStatement calls = new RecordedStatement(connection, String.valueOf(arguments[0]));
                yield new LeasedHandle(created, connection, UserStatement.NONE, calls).proxy(R2dbcHandle.INTERFACES);
            }
            default -> {
                Object value = method.invoke(R2dbcHandle.receiver(real, method, connection.gate()), arguments);
                Object lent = lent(value, name.equals("copyIn") ? UserStatement.WRITING : UserStatement.NONE);
                yield R2dbcHandle.fits(lent, method, arguments) ? lent : connection.exposing(value);
            }
        };
    }

    private @Nullable Object ofStatement(RecordedStatement calls, Method method, @Nullable Object[] arguments)
            throws ReflectiveOperationException {
        if (method.getName().equals("execute")) {
            return send(calls.execute((Statement) target));
        }
        Object value = method.invoke(target, arguments);
        calls.note(method, arguments);
        // A wrapper can answer a fluent method with another object, which is still this statement.
        return value instanceof Statement inner && value != target
                ? new LeasedHandle(inner, connection, statement, calls).proxy(R2dbcHandle.INTERFACES)
                : lent(value, calls.effects());
    }

    /** Answers a call of a batch, or of a driver's own object that can send. */
    private @Nullable Object ofOther(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        Object value = method.invoke(target, arguments);
        if (!(target instanceof Batch)) {
            return lent(value, statement);
        }
        if (method.getName().equals("add")) {
            statement = connection.read(statement, arguments[0]);
            texts.add(String.valueOf(arguments[0]));
        }
        if (value instanceof Batch other && value != target) {
            LeasedHandle same = new LeasedHandle(other, connection, statement, null);
            same.texts.addAll(texts);
            return same.proxy(R2dbcHandle.INTERFACES);
        }
        return value instanceof Publisher<?> request
                ? send(new UserRequest(target, request, statement, false, false, partsOfBatch(), null))
                : lent(value, statement);
    }

    /** A commit between two texts would replace the count that the second asks for, so such a batch stays whole. */
    private List<Supplier<UserRequest>> partsOfBatch() {
        if (texts.size() < 2 || statement.asksForCounts() || !MySqlDrivers.splitsBatches(connection.real())) {
            return List.of();
        }
        return texts.stream()
                .<Supplier<UserRequest>>map(text -> () -> {
                    Batch part = connection.real().createBatch().add(text);
                    return new UserRequest(part, part.execute(), connection.read(UserStatement.NONE, text));
                })
                .toList();
    }

    private Publisher<Object> send(UserRequest request) {
        return R2dbcHandle.like(request.publisher(), connection.send(request));
    }

    private @Nullable Object lent(@Nullable Object value, UserStatement of) {
        if (value instanceof Publisher<?> request) {
            return send(new UserRequest(target, request, of));
        }
        return value == null || value == target
                ? value
                : new LeasedHandle(value, connection, of, null).proxy(R2dbcHandle.INTERFACES);
    }
}
