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
 * The calls that an application has made on a statement, so that each binding can run as a statement of its own. In
 * auto-commit, each binding needs its own checked commit, and no driver pauses between two of them.
 */
final class RecordedStatement {
    private final FencedR2dbcConnection connection;
    private final String sql;
    private final UserStatement effects;

    /** The calls for the binding that is still open, and those that concern all bindings. */
    private @Nullable Call binds;

    private @Nullable Call settings;
    private boolean isBound;
    private boolean isRepeatable = true;
    private boolean returnsKeys;

    /** The bindings that {@code add} has closed, or null before the first. */
    private @Nullable List<Binding> closed;

    /** Whether the driver's statement may still have bindings that have already run as statements of their own. */
    private boolean isSpent;

    private boolean wasExecuted;

    /** A list that starts at the latest call. Most statements never need it, so it must cost little. */
    @SuppressWarnings("ArrayRecordComponent") // never compared, and the array is the proxy's own
    private record Call(
            Method method,
            @Nullable Object[] arguments,
            @Nullable Call earlier) {}

    private record Binding(Call binds, @Nullable Statement statement) {}

    RecordedStatement(FencedR2dbcConnection connection, String sql) {
        this.connection = connection;
        this.sql = sql;
        this.effects = connection.read(UserStatement.NONE, sql);
    }

    UserStatement effects() {
        return effects;
    }

    /** Notes a call that the driver's statement has accepted. */
    void note(Method method, @Nullable Object[] arguments) {
        switch (method.getName()) {
            case "bind", "bindNull" -> {
                binds = new Call(method, arguments, binds);
                isBound = true;
                isRepeatable &= RecordedBinds.isRepeatable(arguments[1]);
            }
            case "fetchSize" -> settings = new Call(method, arguments, settings);
            case "returnGeneratedValues" -> {
                settings = new Call(method, arguments, settings);
                returnsKeys = true;
            }
            case "add" -> closeBinding();
            default -> {}
        }
    }

    /**
     * Binds at once in auto-commit, because a driver can copy a value that the application changes for the next
     * binding. A transaction runs the driver's own statement, and would only pay for the copies.
     */
    private void closeBinding() {
        if (binds == null) {
            return;
        }
        if (closed == null) {
            closed = new ArrayList<>();
        }
        closed.add(binding(binds));
        binds = null;
    }

    private Binding binding(Call values) {
        return new Binding(values, connection.isAutoCommit() ? repeat(values, connection.create(sql)) : null);
    }

    /** Returns the request of {@code execute}, and throws what the driver throws for incomplete bindings. */
    UserRequest execute(Statement ofDriver) {
        Statement whole = isSpent ? rebuilt() : ofDriver;
        UserRequest request = closed == null ? single(whole, binds, settings) : series(whole, closed);
        // The drivers for MySQL use their bindings up, while r2dbc-postgresql keeps them for the next execution.
        if (connection.session().pool().isMySql()) {
            isSpent |= closed != null;
            closed = null;
            binds = null;
        } else if (wasExecuted) {
            binds = withoutReplaced(binds);
        }
        wasExecuted = true;
        return request;
    }

    private UserRequest series(Statement whole, List<Binding> bindings) {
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

    private Supplier<UserRequest> part(Binding binding, @Nullable Call ofAll) {
        Statement bound = binding.statement();
        return () ->
                bound == null ? anew(binding.binds(), ofAll) : single(repeat(ofAll, bound), binding.binds(), ofAll);
    }

    private UserRequest single(Statement statement, @Nullable Call values, @Nullable Call ofAll) {
        Supplier<UserRequest> again = isRepeatable ? () -> anew(values, ofAll) : null;
        return new UserRequest(statement, statement.execute(), effects, isBound, returnsKeys, List.of(), again);
    }

    private UserRequest anew(@Nullable Call values, @Nullable Call ofAll) {
        return single(repeat(ofAll, repeat(values, connection.create(sql))), values, ofAll);
    }

    private Statement rebuilt() {
        Statement whole = repeat(settings, connection.create(sql));
        if (closed != null) {
            closed.forEach(binding -> repeat(binding.binds(), whole).add());
        }
        return repeat(binds, whole);
    }

    private static Deque<Call> inOrder(@Nullable Call latest) {
        Deque<Call> calls = new ArrayDeque<>();
        for (Call call = latest; call != null; call = call.earlier()) {
            calls.addFirst(call);
        }
        return calls;
    }

    private static Statement repeat(@Nullable Call latest, Statement on) {
        try {
            for (Call call : inOrder(latest)) {
                call.method().invoke(on, call.arguments());
            }
            return on;
        } catch (InvocationTargetException e) {
            throw Exceptions.propagate(e.getTargetException());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the application has called the same public method", e);
        }
    }
}
