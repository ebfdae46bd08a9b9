package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.text.StatementKind;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.reactivestreams.Publisher;
import org.springframework.aop.support.AopUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tracks the statements of a request that may have written or locked data. If there are none, a rollback makes no
 * difference, so the transaction can restart, and a failed method leaves nothing to undo. Thread-safe.
 */
final class WriteTracker {
    private static final Pattern ONE_UPDATE = Pattern.compile("(?i)\\s*+update\\s[^;]*+");

    /**
     * The statements by position: true for a write, false for a query that may lock rows or call a function that
     * writes.
     */
    private final NavigableMap<Long, Boolean> statements = new TreeMap<>();

    private long next;

    /** Returns the position of the next statement. */
    synchronized long position() {
        return next;
    }

    synchronized boolean hasStatementsSince(long position, boolean onlyWrites) {
        return statements.tailMap(position).values().stream().anyMatch(isWrite -> isWrite || !onlyWrites);
    }

    synchronized long add(boolean isWrite) {
        statements.put(next, isWrite);
        return next++;
    }

    /** Records that untracked writes may happen at any later time. */
    synchronized void assumeWrites() {
        statements.put(Long.MAX_VALUE, true);
    }

    private synchronized void remove(long position) {
        statements.remove(position);
    }

    /**
     * Records a statement. An UPDATE is removed again if it fails or matches no row, as in an optimistic locking
     * conflict.
     */
    Statement add(String sql, StatementKind kind, Statement statement) {
        long position = add(kind != StatementKind.QUERY);
        if (!ONE_UPDATE.matcher(sql).matches()) {
            return statement;
        }
        return watched(statement, (method, value) -> {
            if (method.getName().equals("add")) {
                add(true); // each additional set of bindings has its own result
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

    /** Proxies the target to observe its return values. It is a wrapper from the guard, with public interfaces. */
    @SuppressWarnings("unchecked") // the proxy has the interfaces of the target
    private static <T> T watched(T target, BiFunction<Method, Object, Object> watch) {
        Class<?> type = target.getClass();
        return (T) Proxy.newProxyInstance(type.getClassLoader(), type.getInterfaces(), (proxy, method, arguments) -> {
            Object value = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
            Object seen = value == null ? null : watch.apply(method, value);
            return seen == target ? proxy : seen;
        });
    }
}
