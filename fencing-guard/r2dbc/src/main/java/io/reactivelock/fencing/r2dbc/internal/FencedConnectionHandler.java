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

/**
 * The invocation handler behind the {@link Connection}, {@link Statement} and {@link Batch} proxies that an application
 * gets under a fenced lease. Each proxy has its own handler, which runs on the caller's thread. Calls such as
 * {@code bind} go straight to the driver. A publisher that sends SQL is replaced with one that
 * {@link FencedR2dbcConnection} queues when it is subscribed. Only {@code validate}, {@code cancelRequest} and
 * {@code getNotifications} skip that queue.
 */
final class FencedConnectionHandler extends Handle {
    private final FencedR2dbcConnection connection;

    /** The classification of the target's SQL. A {@code Statement} keeps its own in {@link #recorded}. */
    private volatile UserStatement statement;

    /** The calls made on the target, or null unless it is a {@code Statement}. */
    private final @Nullable RecordedStatement recorded;

    /** The SQL strings of the target, if it is a {@code Batch}. */
    private final List<String> batchSql;

    private FencedConnectionHandler(
            Object target,
            FencedR2dbcConnection connection,
            UserStatement statement,
            @Nullable RecordedStatement recorded) {
        super(target, connection.controller.barrier());
        this.connection = connection;
        this.statement = statement;
        this.recorded = recorded;
        this.batchSql = target instanceof Batch ? new ArrayList<>() : List.of();
    }

    static Connection of(FencedR2dbcConnection connection) {
        return (Connection) new FencedConnectionHandler(connection.delegate, connection, UserStatement.NONE, null)
                .proxy(BarrierHandler.INTERFACES);
    }

    FencedR2dbcConnection connection() {
        return connection;
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        String name = method.getName();
        if (!(target instanceof Connection delegate)) {
            return recorded == null ? callOther(method, arguments) : callStatement(recorded, method, arguments);
        }
        TransactionController controller = connection.controller;
        Connection receiver = BarrierHandler.receiver(delegate, method, controller.barrier());
        return switch (name) {
            case "beginTransaction" ->
                connection.begin(arguments == null ? null : (TransactionDefinition) arguments[0]);
            case "commitTransaction" -> connection.commit();
            case "rollbackTransaction" -> connection.rollBack();
            case "setAutoCommit" ->
                connection.submit(() -> controller.setAutoCommit(Boolean.TRUE.equals(arguments[0])));
            // After a deadlock on MySQL, only the guard still keeps auto-commit off.
            case "isAutoCommit" -> controller.current().fence().isUndone() || controller.isAutoCommit();
            case "createSavepoint" -> {
                Publisher<?> validated = (Publisher<?>) method.invoke(target, arguments);
                yield BarrierHandler.withTypeOf(validated, connection.createSavepoint(String.valueOf(arguments[0])));
            }
            case "setTransactionIsolationLevel" -> {
                Publisher<?> request = (Publisher<?>) method.invoke(receiver, arguments);
                yield BarrierHandler.withTypeOf(request, connection.setIsolation(request));
            }
            case "close" -> connection.close();
            case "validate" -> connection.validate((ValidationDepth) Objects.requireNonNull(arguments[0], "depth"));
            case "cancelRequest" -> connection.cancelRequest((Publisher<?>) method.invoke(target, arguments));
            case "getNotifications" -> method.invoke(target, arguments);
            case "createStatement" -> {
                Object created = method.invoke(receiver, arguments);
                RecordedStatement calls = new RecordedStatement(connection, String.valueOf(arguments[0]));
                yield new FencedConnectionHandler(created, connection, UserStatement.NONE, calls)
                        .proxy(BarrierHandler.INTERFACES);
            }
            default -> {
                if (name.equals("rollbackTransactionToSavepoint")) {
                    controller.current().fence().afterSavepointRollback();
                }
                Object value = method.invoke(receiver, arguments);
                Object wrapped = wrap(value, name.equals("copyIn") ? UserStatement.WRITING : UserStatement.NONE);
                if (BarrierHandler.canReturn(wrapped, method, arguments)) {
                    yield wrapped;
                }
                controller.sessionState.expose();
                yield value;
            }
        };
    }

    /** Handles a call on a {@code Statement}, and records it so that the statement can be rebuilt. */
    private @Nullable Object callStatement(RecordedStatement calls, Method method, @Nullable Object[] arguments)
            throws ReflectiveOperationException {
        if (method.getName().equals("execute")) {
            return send(calls.execute((Statement) target));
        }
        Object value = method.invoke(target, arguments);
        calls.record(method, arguments);
        // A wrapper's fluent method can return another object that represents the same statement.
        return value instanceof Statement inner && value != target
                ? new FencedConnectionHandler(inner, connection, statement, calls).proxy(BarrierHandler.INTERFACES)
                : wrap(value, calls.effects());
    }

    /** Handles a call on a {@code Batch}, or on a driver-specific object such as {@code CopyInBuilder}. */
    private @Nullable Object callOther(Method method, @Nullable Object[] arguments)
            throws ReflectiveOperationException {
        Object value = method.invoke(target, arguments);
        if (!(target instanceof Batch)) {
            return wrap(value, statement);
        }
        if (method.getName().equals("add")) {
            statement = connection.leases().runner().read(statement, String.valueOf(arguments[0]));
            batchSql.add(String.valueOf(arguments[0]));
        }
        if (value instanceof Batch other && value != target) {
            FencedConnectionHandler same = new FencedConnectionHandler(other, connection, statement, null);
            same.batchSql.addAll(batchSql);
            return same.proxy(BarrierHandler.INTERFACES);
        }
        return value instanceof Publisher<?> request
                ? send(new UserRequest(target, request, statement, false, false, splitBatch(), null))
                : wrap(value, statement);
    }

    /**
     * Returns one request for each SQL string, if there are several and the driver sends them separately, or else an
     * empty list. A batch that reads {@code ROW_COUNT()} is not split, because the guard's commit between two
     * statements would overwrite that value.
     */
    private List<Supplier<UserRequest>> splitBatch() {
        if (batchSql.size() < 2 || statement.asksForCounts() || !MySqlDrivers.splitsBatches(connection.delegate)) {
            return List.of();
        }
        return batchSql.stream()
                .<Supplier<UserRequest>>map(sql -> () -> {
                    Batch part = connection.delegate.createBatch().add(sql);
                    return new UserRequest(
                            part, part.execute(), connection.leases().runner().read(UserStatement.NONE, sql));
                })
                .toList();
    }

    private Publisher<Object> send(UserRequest request) {
        return BarrierHandler.withTypeOf(request.publisher(), connection.send(request));
    }

    /**
     * Wraps a value that the driver has returned, so that it cannot send SQL past the guard. A value through which no
     * SQL can be sent is returned unchanged. So is the target, which {@link Handle} replaces with its proxy.
     */
    private @Nullable Object wrap(@Nullable Object value, UserStatement effects) {
        if (value instanceof Publisher<?> request) {
            return send(new UserRequest(target, request, effects));
        }
        return value == null || value == target
                ? value
                : new FencedConnectionHandler(value, connection, effects, null).proxy(BarrierHandler.INTERFACES);
    }
}
