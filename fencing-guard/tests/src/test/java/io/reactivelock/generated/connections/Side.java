package io.reactivelock.generated.connections;

import io.reactivelock.generated.Patience;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** One of the two connections of a holder. Each writes tables of its own, so that neither waits for the other. */
abstract class Side {
    private final int number;
    private final List<String> values = Collections.synchronizedList(new ArrayList<>());
    private final List<String> warnings = Collections.synchronizedList(new ArrayList<>());

    private boolean hasFailed;

    Side(int number) {
        this.number = number;
    }

    static String sql(String template, int number) {
        return template.replace('#', (char) ('0' + number)).replace('^', (char) ('1' - number));
    }

    final String sql(String template) {
        return sql(template, number);
    }

    final void see(Object value) {
        values.add(String.valueOf(value));
    }

    final void warn(String state, int code) {
        warnings.add(state + "/" + code);
    }

    /** Tells whether any call on this connection has failed. */
    final boolean hasFailed() {
        return hasFailed;
    }

    /** Runs one call. The program goes on after any error, as a careless one does. */
    static <S extends Side> Outcome outcome(S side, Call.Action<S> action) {
        Side record = side;
        record.values.clear();
        record.warnings.clear();
        Throwable failure = null;
        try {
            action.run(side);
        } catch (Patience.Exhausted | Rival.Failure e) {
            throw e;
        } catch (Exception e) {
            failure = e;
        }
        record.hasFailed |= failure != null;
        return new Outcome(List.copyOf(record.values), List.copyOf(record.warnings), failure);
    }

    /** Stands in for a call that the guard has refused, and has the effects that it has before it reaches the guard. */
    void leaveOut() {}

    abstract boolean isAutoCommit() throws Exception;

    /** Tells whether the server has an open transaction, or the next statement begins one. */
    abstract boolean isInTransaction() throws Exception;

    /** Cancels the running call from another thread, and tells whether the driver asks the server to stop it. */
    abstract boolean cancel() throws Exception;

    /** Closes the cursor, and sends a ROLLBACK as text. */
    abstract void rollBack() throws Exception;

    /** Closes the cursor, and returns the connection to its pool. */
    abstract void close() throws Exception;
}
