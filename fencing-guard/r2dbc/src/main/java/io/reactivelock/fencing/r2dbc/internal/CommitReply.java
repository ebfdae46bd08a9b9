package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.postgresql.api.PostgresqlException;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Result;
import io.reactivelock.fencing.postgresql.FenceErrors;
import java.util.Set;
import org.reactivestreams.Publisher;

/** The server's reply to a statement that commits, read segment by segment by one subscription. */
public final class CommitReply {
    /** Success, warning and no data; every other class of SQLSTATE is an error. */
    private static final Set<String> NOTICES = Set.of("00", "01", "02");

    private static final String WARNING = "01000";

    private final String what;
    private long inRow = -1;
    private long counted = -1;

    CommitReply(String what) {
        this.what = what;
    }

    /**
     * Reads a result to its end, and emits this reply for each row. {@code Result.flatMap} would subscribe once for
     * each segment.
     */
    Publisher<CommitReply> read(Result result) {
        return result.filter(this::isRow).map(this::withRow);
    }

    /** Notes an update count, and throws if a message fails the call. Messages after a count belong to the commit. */
    private boolean isRow(Result.Segment segment) {
        if (segment instanceof Result.UpdateCount count) {
            counted = count.value();
        } else if (segment instanceof Result.Message message) {
            if (!isNotice(message)) {
                throw message.exception();
            }
            if (counted >= 0 && WARNING.equals(message.sqlState()) && isAboutStandby(message)) {
                throw FenceErrors.unconfirmed(what, message.message());
            }
        }
        return segment instanceof Result.RowSegment;
    }

    private CommitReply withRow(Readable row) {
        inRow = row.get(0) instanceof Long number ? number : -1;
        return this;
    }

    /**
     * Recognises the standby warning by its source routine, because other warnings share its SQLSTATE and the text is
     * localised. A warning without a source counts, to be safe.
     */
    private static boolean isAboutStandby(Result.Message warning) {
        return !(warning.exception() instanceof PostgresqlException known)
                || known.getErrorDetails()
                        .getRoutine()
                        .map("SyncRepWaitForLSN"::equals)
                        .orElse(true);
    }

    static boolean isNotice(Result.Message message) {
        return NOTICES.contains(String.valueOf(message.sqlState()).substring(0, 2));
    }

    /** Tells whether nothing was written and the reply does not prove that the token passed the fence. */
    public boolean isToBeConfirmed() {
        return inRow < 0 && counted <= 0;
    }

    public long written() {
        return inRow < 0 ? Math.max(0, counted) : inRow;
    }
}
