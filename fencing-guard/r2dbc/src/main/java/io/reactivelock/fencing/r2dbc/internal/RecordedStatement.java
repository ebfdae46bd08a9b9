package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.Exceptions;

/**
 * Records an application's calls on a {@link Statement}, so that it can be retried after PostgreSQL rejects an outdated
 * prepared statement, or split into one statement for each binding (set of parameters). In auto-commit, each binding
 * needs its own commit check, and no driver pauses between bindings. {@link FencedConnectionHandler} creates one for
 * each statement. Like a statement, it is not thread-safe.
 */
final class RecordedStatement {
    private final FencedR2dbcConnection connection;
    private final String sql;
    private final UserStatement effects;

    /** The latest {@code bind} or {@code bindNull} call for each parameter of the current binding. */
    private final SequencedMap<@Nullable Object, Call> binds = new LinkedHashMap<>();

    /** The latest {@code fetchSize} and {@code returnGeneratedValues} calls, which apply to all bindings. */
    private final Map<String, Call> settings = new HashMap<>();

    private boolean isBound;

    /** Whether every value bound so far can be sent twice. A stream or buffer rules out all later retries. */
    private boolean isRepeatable = true;

    /** The bindings that {@code add} has saved. */
    private final List<Binding> savedBindings = new ArrayList<>();

    /** Whether the driver's statement may still have bindings that have already run as statements of their own. */
    private boolean needsRebuild;

    @SuppressWarnings("ArrayRecordComponent") // never compared, and the array is the proxy's own
    private record Call(Method method, @Nullable Object[] arguments) {}

    /** One set of parameters, and in auto-commit a separate statement to which they are already bound. */
    private record Binding(List<Call> binds, @Nullable Statement statement) {}

    RecordedStatement(FencedR2dbcConnection connection, String sql) {
        this.connection = connection;
        this.sql = sql;
        this.effects = connection.leases().runner().read(UserStatement.NONE, sql);
    }

    UserStatement effects() {
        return effects;
    }

    /** Records a call that the driver's statement has accepted. */
    void record(Method method, @Nullable Object[] arguments) {
        switch (method.getName()) {
            case "bind", "bindNull" -> {
                binds.putLast(arguments[0], new Call(method, arguments));
                isBound = true;
                isRepeatable &= BindRecorder.isRepeatable(arguments[1]);
            }
            case "fetchSize", "returnGeneratedValues" -> settings.put(method.getName(), new Call(method, arguments));
            case "add" -> saveBinding();
            default -> {}
        }
    }

    /** Saves the current binding for {@code Statement.add}, and starts the next one. */
    private void saveBinding() {
        if (!binds.isEmpty()) {
            savedBindings.add(binding());
            binds.clear();
        }
    }

    /**
     * Captures the current binding. In auto-commit, it binds a separate statement at once, because the application may
     * mutate a value for the next binding. A transaction runs the original statement, and needs no copy.
     */
    private Binding binding() {
        List<Call> values = List.copyOf(binds.values());
        return new Binding(
                values,
                connection.controller.isAutoCommit() ? replay(values, connection.delegate.createStatement(sql)) : null);
    }

    /**
     * Calls the driver's {@code execute} without subscribing, and on MySQL clears the recorded bindings. Throws what
     * the driver throws for incomplete bindings.
     */
    UserRequest execute(Statement delegate) {
        Statement whole = needsRebuild ? rebuild() : delegate;
        List<Call> options = List.copyOf(settings.values());
        UserRequest request =
                savedBindings.isEmpty() ? single(whole, List.copyOf(binds.values()), options) : batch(whole, options);
        // The MySQL drivers clear their bindings, while r2dbc-postgresql keeps them for the next execution.
        if (connection.controller.session.pool().isMySql()) {
            needsRebuild |= !savedBindings.isEmpty();
            savedBindings.clear();
            binds.clear();
        }
        return request;
    }

    private UserRequest batch(Statement whole, List<Call> options) {
        Publisher<?> all = whole.execute();
        List<Supplier<UserRequest>> parts = new ArrayList<>(savedBindings.size() + 1);
        savedBindings.forEach(binding -> parts.add(part(binding, options)));
        if (!binds.isEmpty()) {
            parts.add(part(binding(), options));
        }
        return new UserRequest(whole, all, effects.then(StatementKind.SERIES), true, returnsKeys(), parts, null);
    }

    private Supplier<UserRequest> part(Binding binding, List<Call> options) {
        Statement bound = binding.statement();
        return () -> bound == null
                ? recreate(binding.binds(), options)
                : single(replay(options, bound), binding.binds(), options);
    }

    private UserRequest single(Statement statement, List<Call> values, List<Call> options) {
        Supplier<UserRequest> retry = isRepeatable ? () -> recreate(values, options) : null;
        return new UserRequest(statement, statement.execute(), effects, isBound, returnsKeys(), List.of(), retry);
    }

    private UserRequest recreate(List<Call> values, List<Call> options) {
        return single(replay(options, replay(values, connection.delegate.createStatement(sql))), values, options);
    }

    private Statement rebuild() {
        Statement whole = replay(settings.values(), connection.delegate.createStatement(sql));
        savedBindings.forEach(binding -> replay(binding.binds(), whole).add());
        return replay(binds.values(), whole);
    }

    private boolean returnsKeys() {
        return settings.containsKey("returnGeneratedValues");
    }

    private static Statement replay(Collection<Call> calls, Statement statement) {
        try {
            for (Call call : calls) {
                call.method().invoke(statement, call.arguments());
            }
            return statement;
        } catch (InvocationTargetException e) {
            throw Exceptions.propagate(e.getTargetException());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the application has called the same public method", e);
        }
    }
}
