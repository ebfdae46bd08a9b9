package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.text.StatementKind;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The statements of a request that may have changed something. Without one, a rollback makes no difference, so a
 * transaction can begin again, and a failed method leaves nothing to undo. Thread-safe.
 */
final class WriteTracker {
    private static final Pattern ONE_UPDATE = Pattern.compile("(?i)\\s*+update\\s[^;]*+");

    /** By their position. True marks a write, and false a query that may lock rows or call a function that writes. */
    private final NavigableMap<Long, Boolean> effects = new TreeMap<>();

    private long next;

    /** Returns the position of the next effect. */
    synchronized long position() {
        return next;
    }

    synchronized boolean existSince(long position, boolean onlyWrites) {
        return effects.tailMap(position).values().stream().anyMatch(isWrite -> isWrite || !onlyWrites);
    }

    synchronized long add(boolean isWrite) {
        effects.put(next, isWrite);
        return next++;
    }

    /** Notes an object that can write at any later time. */
    synchronized void addUnseen() {
        effects.put(Long.MAX_VALUE, true);
    }

    private synchronized void remove(long position) {
        effects.remove(position);
    }

    /** Notes a statement. An UPDATE stops counting when it fails or finds no row, as in an optimistic conflict. */
    Statement add(String sql, StatementKind kind, Statement statement) {
        long position = add(kind != StatementKind.QUERY);
        if (!ONE_UPDATE.matcher(sql).matches()) {
            return statement;
        }
        return watched(statement, (method, value) -> {
            if (method.getName().equals("add")) {
                add(true); // a further set of parameters has a result of its own
            }
            return method.getName().equals("execute")
                    ? Flux.from((Publisher<?>) value).map(result -> watched((Result) result, position))
                    : value;
        });
    }

    private Result watched(Result result, long position) {
        return watched(result, (method, value) -> {
            if (!method.getName().equals("getRowsUpdated")) {
                return value;
            }
            Flux<?> counts = Flux.from((Publisher<?>) value)
                    .doOnError(e -> remove(position))
                    .doOnNext(rows -> {
                        if (((Number) rows).longValue() == 0) {
                            remove(position);
                        }
                    });
            return value instanceof Mono ? Mono.fromDirect(counts) : counts;
        });
    }

    /** The target is a handle of the guard, whose interfaces are public. */
    @SuppressWarnings("unchecked") // the proxy has the interfaces of the target
    private static <T> T watched(T target, BiFunction<Method, Object, Object> watch) {
        Class<?> type = target.getClass();
        return (T) Proxy.newProxyInstance(type.getClassLoader(), type.getInterfaces(), (proxy, method, arguments) -> {
            Object value = call(target, method, arguments);
            Object seen = value == null ? null : watch.apply(method, value);
            return seen == target ? proxy : seen;
        });
    }

    static @Nullable Object call(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
