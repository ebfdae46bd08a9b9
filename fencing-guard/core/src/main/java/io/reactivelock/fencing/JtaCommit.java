package io.reactivelock.fencing;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.regex.Pattern;
import javax.transaction.xa.XAException;

/**
 * Reads the outcome of a JTA commit from its exception. Agroal reports any failure of a local commit as a rollback,
 * even a lost reply, and Narayana attaches that report as a suppressed exception.
 */
final class JtaCommit {
    /**
     * The SQLSTATEs with which a server rejects a commit: a deferred constraint or trigger, a conflict, or an idle
     * timeout. Any other state leaves the outcome open.
     */
    private static final Pattern REJECTED = Pattern.compile("(2[2357]|40(?!003)|4[24]|P0|FG)...");

    private JtaCommit() {}

    /** Compares names, because the application may have no JTA. */
    static boolean hasUnknownOutcome(Throwable failure) {
        return switch (failure.getClass().getName()) {
            case "jakarta.transaction.HeuristicMixedException" -> true;
            case "jakarta.transaction.RollbackException" ->
                Arrays.stream(failure.getSuppressed()).anyMatch(JtaCommit::isUnconfirmedCommit);
            default -> false;
        };
    }

    /** A failed rollback, as after a failed flush, has another error code. */
    static boolean isUnconfirmedCommit(Throwable report) {
        return report instanceof XAException xa
                && xa.errorCode == XAException.XA_RBROLLBACK
                && xa.getCause() != null
                && !(xa.getCause() instanceof SQLException error
                        && REJECTED.matcher(String.valueOf(error.getSQLState())).matches());
    }
}
