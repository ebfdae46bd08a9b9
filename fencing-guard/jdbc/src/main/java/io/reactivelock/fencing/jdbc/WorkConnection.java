package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The connection of the work in a transaction of the guard. Each call that can send passes the gate. (E22) */
final class WorkConnection extends ConnectionHandle {
    private final JdbcSession session;
    private final RequestBarrier gate;
    private final Object fence;

    WorkConnection(Connection real, JdbcSession session, RequestBarrier gate, Object fence) {
        super(real);
        this.session = session;
        this.gate = gate;
        this.fence = fence;
    }

    /** Admits a statement in its turn, because the one before it can have ended the transaction. */
    @Override
    @Nullable
    Object execute(@Nullable Statement running, List<String> sql, boolean isBatch, Call<?> call) throws SQLException {
        if (gate.isRevoked()) {
            throw gate.late();
        }
        sql.forEach(gate::inspect);
        List<BoundLease> leases = ThreadLeases.fencedBy(fence);
        gate.pendingCalls().setLeaseLostCheck(() -> leases.stream().anyMatch(BoundLease::isLost));
        return StatementCancel.<@Nullable Object>atLoss(
                leases,
                session,
                running,
                () -> session.<@Nullable Object>locked(() -> {
                    RequestBarrier.Request request = gate.admit(null);
                    try {
                        return threadWait.<@Nullable Object>during(() -> {
                            threadWait.countIn(gate.pendingCalls());
                            return call.run();
                        });
                    } finally {
                        request.end();
                    }
                }));
    }

    @Override
    @Nullable
    Object join(UserStatement effect, Call<?> call) throws SQLException {
        return pass(call);
    }

    @Override
    @Nullable
    Object ask(Call<?> call) throws SQLException {
        return pass(call);
    }

    @Override
    @Nullable
    Object pass(Call<?> call) throws SQLException {
        return execute(null, List.of(), false, call);
    }

    @Override
    @Nullable
    Object control(String method, @Nullable Object argument, Call<?> call) throws SQLException {
        return switch (method) {
            case "close" -> null;
            case "getAutoCommit" -> false;
            case "setReadOnly", "isReadOnly" -> pass(call);
            default -> {
                if (Boolean.FALSE.equals(argument)) { // auto-commit is off already
                    yield null;
                }
                throw gate.reject(method);
            }
        };
    }

    /** The close of a stream reads its remaining rows. It can run beside another call, so it has a wait of its own. */
    @Override
    @SuppressWarnings("NullAway") // it does not read the type argument that lets a call return null
    @Nullable
    Object closing(Call<?> call) throws SQLException {
        ThreadWait own = new ThreadWait();
        return own.<@Nullable Object>during(() -> {
            if (!gate.isRevoked()) {
                own.countIn(gate.pendingCalls());
            }
            return super.closing(call);
        });
    }

    @Override
    boolean wrapsResults() {
        return true;
    }
}
