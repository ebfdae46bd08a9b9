package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    /** The {@code bind} and {@code bindNull} calls of the current binding. */
    private @Nullable Call binds;

    /** The {@code fetchSize} and {@code returnGeneratedValues} calls, which apply to all bindings. */
    private @Nullable Call settings;

    private boolean isBound;

    /** Whether every value bound so far can be sent twice. A stream or buffer rules out all later retries. */
    private boolean isRepeatable = true;

    private boolean returnsKeys;

    /** The bindings that {@code add} has saved, or null before the first. */
    private @Nullable List<Binding> savedBindings;

    /** Whether the driver's statement may still have bindings that have already run as statements of their own. */
    private boolean needsRebuild;

    private boolean wasExecuted;

    /** A linked list of calls, the latest first. Most statements are never replayed, so recording must be cheap. */
    @SuppressWarnings("ArrayRecordComponent") // never compared, and the array is the proxy's own
    private record Call(
            Method method,
            @Nullable Object[] arguments,
            @Nullable Call earlier) {}

    /** One set of parameters, and in auto-commit a separate statement to which they are already bound. */
    private record Binding(Call binds, @Nullable Statement statement) {}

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
                binds = new Call(method, arguments, binds);
                isBound = true;
                isRepeatable &= BindRecorder.isRepeatable(arguments[1]);
            }
            case "fetchSize" -> settings = new Call(method, arguments, settings);
            case "returnGeneratedValues" -> {
                settings = new Call(method, arguments, settings);
                returnsKeys = true;
            }
            case "add" -> saveBinding();
            default -> {}
        }
    }

    /** Saves the current binding for {@code Statement.add}, and starts the next one. */
    private void saveBinding() {
        if (binds == null) {
            return;
        }
        if (savedBindings == null) {
            savedBindings = new ArrayList<>();
        }
        savedBindings.add(binding(binds));
        binds = null;
    }

    /**
     * Captures a binding. In auto-commit, it binds a separate statement at once, because the application may mutate a
     * value for the next binding. A transaction runs the original statement, and needs no copy.
     */
    private Binding binding(Call values) {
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
        UserRequest request = savedBindings == null ? single(whole, binds, settings) : batch(whole, savedBindings);
        // The MySQL drivers clear their bindings, while r2dbc-postgresql keeps them for the next execution.
        if (connection.controller.session.pool().isMySql()) {
            needsRebuild |= savedBindings != null;
            savedBindings = null;
            binds = null;
        } else if (wasExecuted) {
            binds = withoutReplaced(binds);
        }
        wasExecuted = true;
        return request;
    }

    private UserRequest batch(Statement whole, List<Binding> bindings) {
        Publisher<?> all = whole.execute();
        List<Supplier<UserRequest>> parts = new ArrayList<>(bindings.size() + 1);
        bindings.forEach(binding -> parts.add(part(binding, settings)));
        if (binds != null) {
            parts.add(part(binding(binds), settings));
        }
        return new UserRequest(whole, all, effects.then(StatementKind.SERIES), true, returnsKeys, parts, null);
    }

    /** Keeps the latest value of each parameter, so that a statement does not grow with each execution. */
    private static @Nullable Call withoutReplaced(@Nullable Call latest) {
        Map<@Nullable Object, Call> byParameter = new LinkedHashMap<>();
        for (Call call : inOrder(latest)) {
            byParameter.remove(call.arguments()[0]);
            byParameter.put(call.arguments()[0], call);
        }
        Call kept = null;
        for (Call call : byParameter.values()) {
            kept = new Call(call.method(), call.arguments(), kept);
        }
        return kept;
    }

    private Supplier<UserRequest> part(Binding binding, @Nullable Call options) {
        Statement bound = binding.statement();
        return () -> bound == null
                ? recreate(binding.binds(), options)
                : single(replay(options, bound), binding.binds(), options);
    }

    private UserRequest single(Statement statement, @Nullable Call values, @Nullable Call options) {
        Supplier<UserRequest> retry = isRepeatable ? () -> recreate(values, options) : null;
        return new UserRequest(statement, statement.execute(), effects, isBound, returnsKeys, List.of(), retry);
    }

    private UserRequest recreate(@Nullable Call values, @Nullable Call options) {
        return single(replay(options, replay(values, connection.delegate.createStatement(sql))), values, options);
    }

    private Statement rebuild() {
        Statement whole = replay(settings, connection.delegate.createStatement(sql));
        if (savedBindings != null) {
            savedBindings.forEach(binding -> replay(binding.binds(), whole).add());
        }
        return replay(binds, whole);
    }

    private static Deque<Call> inOrder(@Nullable Call latest) {
        Deque<Call> calls = new ArrayDeque<>();
        for (Call call = latest; call != null; call = call.earlier()) {
            calls.addFirst(call);
        }
        return calls;
    }

    /** Replays recorded calls on a statement, in their original order. */
    private static Statement replay(@Nullable Call latest, Statement statement) {
        try {
            for (Call call : inOrder(latest)) {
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
