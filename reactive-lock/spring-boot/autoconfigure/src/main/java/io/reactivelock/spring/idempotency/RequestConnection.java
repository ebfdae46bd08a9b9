package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.spring.internal.pools.R2dbcLeases;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import reactor.core.publisher.Mono;

/**
 * The {@link ConnectionHolder} of an idempotent request.
 *
 * <p>It stays bound after the handler has finished, and then rejects every statement. Work that keeps running after a
 * cancellation would otherwise commit without its idempotency key: on a new connection, or on this one after it has
 * returned to the pool.
 */
final class RequestConnection extends ConnectionHolder implements R2dbcLeases.GuardedHolder {
    private static final Set<String> TRANSACTION_CONTROL_METHODS =
            Set.of("beginTransaction", "commitTransaction", "rollbackTransaction", "setAutoCommit", "close");

    private final Connection delegate;
    private final Connection guarded;
    private final Map<Object, Boolean> rollbackOnlyAtSavepoints = new ConcurrentHashMap<>();
    private final ParticipatingTransactions participants;
    private final AtomicInteger expectedJoins = new AtomicInteger();
    private final Runnable onUntrackedJoin;
    private final Mono<Void> prepareCheck;
    private volatile boolean isRollbackOnly;
    private volatile boolean hasEnded;

    /** @param onUntrackedJoin runs when a manager joins without {@link #expectJoin} */
    RequestConnection(
            Connection delegate,
            ParticipatingTransactions participants,
            Runnable onUntrackedJoin,
            Mono<Void> prepareCheck) {
        super(delegate, true);
        this.onUntrackedJoin = onUntrackedJoin;
        this.prepareCheck = prepareCheck;
        this.delegate = delegate;
        this.participants = participants;
        this.guarded = (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class, Wrapped.class}, this::invoke);
        setSynchronizedWithTransaction(true);
        requested(); // a holder without references drops its connection
    }

    @Override
    public Connection getConnection() {
        return guarded;
    }

    /** A restart of the transaction would undo the check, as it would a savepoint. */
    @Override
    public Mono<Connection> beforeCheck() {
        return Mono.fromRunnable(participants::trackSavepoint)
                .then(prepareCheck)
                .thenReturn(delegate);
    }

    void expectJoin() {
        expectedJoins.incrementAndGet();
    }

    /** Detects joins: a transaction manager calls this method once for each transaction that it begins. */
    @Override
    protected boolean isTransactionActive() {
        if (expectedJoins.getAndUpdate(count -> Math.max(0, count - 1)) == 0) {
            onUntrackedJoin.run();
        }
        return super.isTransactionActive();
    }

    @Override
    public void setRollbackOnly() {
        isRollbackOnly = true;
    }

    @Override
    public boolean isRollbackOnly() {
        return isRollbackOnly;
    }

    /** Revokes the handler's access to the connection. */
    @Override
    public void unbound() {
        hasEnded = true;
    }

    @Override
    public boolean isVoid() {
        return hasEnded;
    }

    private @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        return switch (method.getName()) {
            case "equals" -> arguments[0] == guarded;
            case "hashCode" -> hashCode();
            case "toString" -> "connection of an idempotent request";
            case "unwrap" -> {
                participants.assumeWrites();
                yield arguments == null ? delegate : unwrap((Class<?>) arguments[0]);
            }
            default -> forward(method, arguments);
        };
    }

    private @Nullable Object unwrap(Class<?> type) {
        if (type.isInstance(delegate)) {
            return delegate;
        }
        return delegate instanceof Wrapped<?> wrapper ? wrapper.unwrap(type) : null;
    }

    private @Nullable Object forward(Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if (hasEnded) {
            throw new IllegalTransactionStateException("the transaction of the idempotent request has ended; run"
                    + " statements in the handler's own chain, or without the Reactor Context of the request");
        }
        if (TRANSACTION_CONTROL_METHODS.contains(name)) {
            throw new IllegalTransactionStateException(
                    name + "() is not allowed in an idempotent request, because its writes and its key must commit"
                            + " together; the filter ends the transaction");
        }
        // Restore the rollback-only flag with the savepoint. Spring leaves it set after a failure inside NESTED,
        // although the rollback has undone that failure.
        if (name.equals("createSavepoint")) {
            rollbackOnlyAtSavepoints.put(arguments[0], isRollbackOnly);
        } else if (name.equals("rollbackTransactionToSavepoint")) {
            isRollbackOnly = rollbackOnlyAtSavepoints.getOrDefault(arguments[0], isRollbackOnly);
        }
        if (name.equals("createStatement")) {
            String sql = (String) arguments[0];
            return participants.track(sql, delegate.createStatement(sql));
        }
        if (name.equals("createBatch")) {
            participants.assumeWrites();
        } else if (name.equals("createSavepoint")) {
            participants.trackSavepoint();
        }
        return AopUtils.invokeJoinpointUsingReflection(delegate, method, arguments);
    }
}
