package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Wrapped;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Spring's handle on the connection of an idempotent request.
 *
 * <p>The handle stays bound after the handler's end, and then rejects every statement. Work that escaped a cancel would
 * otherwise commit without its key: on a new connection, or on this one after its return to the pool.
 */
final class RequestConnection extends ConnectionHolder {
    private static final Set<String> ENDINGS =
            Set.of("beginTransaction", "commitTransaction", "rollbackTransaction", "setAutoCommit", "close");

    private final Connection lent;
    private final Connection guarded;
    private final Map<Object, Boolean> rollbackOnlyAtSavepoints = new ConcurrentHashMap<>();
    private final ParticipatingTransactions parts;
    private final AtomicInteger expectedJoins = new AtomicInteger();
    private final Runnable onUnseenJoin;
    private volatile boolean isRollbackOnly;
    private volatile boolean hasEnded;

    /** @param onUnseenJoin runs when a manager joins without {@link #expectJoin} */
    RequestConnection(Connection lent, ParticipatingTransactions parts, Runnable onUnseenJoin) {
        super(lent, true);
        this.onUnseenJoin = onUnseenJoin;
        this.lent = lent;
        this.parts = parts;
        this.guarded = (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class, Wrapped.class}, this::invoke);
        setSynchronizedWithTransaction(true);
        requested(); // a holder without references drops its connection
    }

    @Override
    public Connection getConnection() {
        return guarded;
    }

    void expectJoin() {
        expectedJoins.incrementAndGet();
    }

    /** A manager asks once for each transaction that it begins. */
    @Override
    protected boolean isTransactionActive() {
        if (expectedJoins.getAndUpdate(count -> Math.max(0, count - 1)) == 0) {
            onUnseenJoin.run();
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

    /** Ends the handler's access. */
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
                parts.noteUnseen();
                yield arguments == null ? lent : unwrap((Class<?>) arguments[0]);
            }
            default -> forward(method, arguments);
        };
    }

    private @Nullable Object unwrap(Class<?> type) {
        if (type.isInstance(lent)) {
            return lent;
        }
        return lent instanceof Wrapped<?> wrapper ? wrapper.unwrap(type) : null;
    }

    private @Nullable Object forward(Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if (hasEnded) {
            throw new IllegalTransactionStateException("the transaction of the idempotent request has ended; run"
                    + " statements in the handler's own chain, or without the Reactor Context of the request");
        }
        if (ENDINGS.contains(name)) {
            throw new IllegalTransactionStateException(
                    name + "() would separate an idempotent request from its key; the filter ends the transaction");
        }
        // Spring keeps the mark of a failure inside NESTED, although the rollback has undone that failure.
        if (name.equals("createSavepoint")) {
            rollbackOnlyAtSavepoints.put(arguments[0], isRollbackOnly);
        } else if (name.equals("rollbackTransactionToSavepoint")) {
            isRollbackOnly = rollbackOnlyAtSavepoints.getOrDefault(arguments[0], isRollbackOnly);
        }
        if (name.equals("createStatement")) {
            String sql = (String) arguments[0];
            return parts.note(sql, lent.createStatement(sql));
        }
        if (name.equals("createBatch")) {
            parts.noteUnseen();
        } else if (name.equals("createSavepoint")) {
            parts.noteSavepoint();
        }
        return WriteTracker.call(lent, method, arguments);
    }
}
