package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.call.DatabaseErrors;
import io.reactivelock.fencing.internal.session.FenceErrors;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The translation of PostgreSQL's errors into the guard's exceptions. A driver supplies the SQLSTATE of its exceptions.
 * Errors that do not concern the guard are returned unchanged.
 *
 * <p>Immutable.
 *
 * @param states returns the SQLSTATE of an error: {@link FenceErrors#LOST} if the connection or the reply was lost, and
 *     null if the error comes from neither the database nor the network
 */
public record PostgresErrors(Function<Throwable, @Nullable String> states) implements DatabaseErrors {
    /** The message of {@code fencing_guard_stale}. A resource can contain any character. */
    private static final Pattern STALE =
            Pattern.compile("token (\\d+) of resource \"(.*)\" is stale: the highest is (\\d+)", Pattern.DOTALL);

    /** The messages for a fence that is missing or lower. Only the latter has the token. */
    private static final Pattern NOT_ADVANCED = Pattern.compile(
            "(?:token (\\d+) of )?resource \"(.*)\" (?:has no fence row|was not advanced)", Pattern.DOTALL);

    private static final String OBJECTS = "fencing_guard";

    /** The server closed an active connection: transaction timeout, shutdown or crash. */
    private static final Set<String> CLOSED = Set.of("25P04", "57P01", "57P02");

    /** The server closed an idle connection or refused a new one: idle timeouts or start-up. */
    private static final Set<String> CLOSED_IDLE = Set.of("25P03", "57P03", "57P05");

    static final String LOCK_TIMEOUT = "55P03";

    /** Usually a reply of the server, but a proxy also sends it after losing its server. */
    private static final String PROTOCOL_VIOLATION = "08P01";

    private static final String CHECK_SERVER = "; check the pool's address and that the server is running";
    private static final String TRY_AGAIN = "; try again";
    private static final String CHECK_DATA = "; check the data before you repeat a write";

    /**
     * Translates a failure to get a connection, including the errors of a pool.
     *
     * @param what the description of the operation
     * @param error any error
     * @return the guard's exception
     */
    @Override
    public FencingException ofConnecting(String what, Throwable error) {
        return translateGuardError(what, Stage.CONNECT, error) instanceof FencingException translated
                ? translated
                : failed(what, Kind.TRANSIENT, "no connection: " + error.getMessage() + CHECK_SERVER, error);
    }

    /**
     * Translates the error of one of the guard's own statements. Every database error becomes a guard exception.
     *
     * @param what the description of the operation
     * @param stage the stage that the operation had reached
     * @param error any error
     * @return the guard's exception, or the error itself if it did not come from the database
     */
    @Override
    public Throwable translateGuardError(String what, Stage stage, Throwable error) {
        Throwable translated = translateUserError(what, stage, error);
        return translated == error && states.apply(error) != null
                ? failed(what, Kind.PERMANENT, String.valueOf(error.getMessage()), error)
                : translated;
    }

    /** Translates any error of the guard's own check, which waits only for a fence and precedes the commit. */
    Throwable ofCheck(String what, Throwable error) {
        return translateGuardError(what, Stage.OPEN, ofFence(what, error));
    }

    /**
     * Translates the error of a statement that contains user SQL. Only errors of the fence, the transaction or the
     * connection are translated.
     *
     * @param what the description of the operation
     * @param stage the stage that the operation had reached
     * @param error any error
     * @return the guard's exception, or the error itself
     */
    @Override
    public Throwable translateUserError(String what, Stage stage, Throwable error) {
        String state = states.apply(error);
        FencingException translated = state == null ? null : translate(what, stage, state, error);
        return translated == null ? error : translated;
    }

    /**
     * Tells whether the connection is unusable: it was lost, a reply is missing, or the server is closing it. The
     * server sends its error before it closes, so a pool may not have noticed yet.
     *
     * @param error any error
     * @return whether the connection must be closed instead of being returned to a pool
     */
    @Override
    public boolean isLost(Throwable error) {
        String state = states.apply(error);
        return state != null && isLost(state);
    }

    @Override
    public boolean endsConnection(Throwable error) {
        return isLost(error);
    }

    @Override
    public boolean lacksGuard(Throwable error) {
        String state = states.apply(error);
        return ("42P01".equals(state) || "42883".equals(state))
                && String.valueOf(error.getMessage()).contains(OBJECTS);
    }

    /**
     * Tells whether a write was rejected as read-only. The driver then asks the session for
     * {@code transaction_read_only}, because the user's work may have made only its own transaction read-only.
     *
     * @param error any error
     * @return whether the error or its direct cause has SQLSTATE 25006
     */
    public boolean isReadOnly(Throwable error) {
        Throwable cause = error.getCause();
        return "25006".equals(states.apply(error)) || (cause != null && "25006".equals(states.apply(cause)));
    }

    @Override
    public boolean lacksPrivilege(Throwable error) {
        return "42501".equals(states.apply(error));
    }

    @Override
    public boolean isLockTimeout(Throwable error) {
        return LOCK_TIMEOUT.equals(states.apply(error));
    }

    /**
     * Translates a {@linkplain #isReadOnly read-only error} after its connection was discarded. A retry may then reach
     * the primary.
     *
     * @param error the rejection
     * @return a transient copy of a guard's exception; an error of the user's work unchanged
     */
    static Throwable ofDiscarded(Throwable error) {
        return error instanceof FencingGuardException
                ? new FencingGuardException(Kind.TRANSIENT, String.valueOf(error.getMessage()), error.getCause())
                : error;
    }

    private static boolean isLost(String state) {
        return state.startsWith("08") || CLOSED.contains(state) || CLOSED_IDLE.contains(state);
    }

    /**
     * Creates the exception for a commit that a synchronous standby did not confirm. The wait for the standby was
     * cancelled, so the standby may lack the commit.
     *
     * @param what the description of the operation
     * @param warning the text of the server's warning
     * @return the guard's exception
     */
    public static FencingGuardException unconfirmed(String what, String warning) {
        return failed(
                what,
                Kind.UNKNOWN,
                "committed with a warning, so a failover may lose the commit: " + warning + CHECK_DATA,
                null);
    }

    private static @Nullable FencingException translate(String what, Stage stage, String state, Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        if (CLOSED_IDLE.contains(state)) {
            return failed(
                    what,
                    Kind.TRANSIENT,
                    "the server closed the connection before it ran the statement: " + message + TRY_AGAIN,
                    cause);
        }
        if (isLost(state) && !(state.equals(PROTOCOL_VIOLATION) && stage == Stage.OPEN)) {
            return lost(what, stage, cause);
        }
        return switch (state) {
            case "FG001" -> stale(message, cause);
            case "FG002", "FG004" -> notAdvanced(message, cause);
            case "FG003", "FG005", "FG006", "FG008", "FG009" ->
                new FencingGuardException(Kind.PERMANENT, message, cause);
            case "FG007" -> FenceErrors.transactionEnded(what);
            case "25P01" -> FenceErrors.autoCommit(what);
            // serialisation failure, deadlock, lock timeout, statement timeout
            case "40001", "40P01", LOCK_TIMEOUT, "57014" -> failed(what, Kind.TRANSIENT, message + TRY_AGAIN, cause);
            // statement completion unknown
            case "40003" -> failed(what, Kind.UNKNOWN, message + CHECK_DATA, cause);
            case "25006" ->
                failed(
                        what,
                        Kind.PERMANENT,
                        "not the primary, or read-only: " + message + "; use a writable transaction on the primary",
                        cause);
            case "25P02" ->
                FailureReason.TRANSACTION_ABORTED.attachTo(failed(
                        what,
                        Kind.PERMANENT,
                        "an earlier statement of the transaction failed"
                                + "; let its error end the work, or roll back to a savepoint",
                        cause));
            // undefined table, undefined function
            case "42P01", "42883" -> message.contains(OBJECTS) ? missing(what, state, message, cause) : null;
            // too many connections, out of memory, disk full
            default -> state.startsWith("53") ? failed(what, Kind.TRANSIENT, message, cause) : null;
        };
    }

    /** PostgreSQL names a missing object only in its message. The names of all further tables have a suffix. */
    private static FencingGuardException missing(String what, String state, String message, Throwable cause) {
        boolean lacksFences = state.equals("42P01") && !message.contains(OBJECTS + "_");
        return (lacksFences ? FailureReason.SCHEMA_ABSENT : FailureReason.SCHEMA_INCOMPLETE)
                .attachTo(failed(what, Kind.PERMANENT, "run createSchema() or its SQL script: " + message, cause));
    }

    private static FencingGuardException failed(String what, Kind kind, String message, @Nullable Throwable cause) {
        return new FencingGuardException(kind, what + ": " + message, cause);
    }

    private static FencingGuardException lost(String what, Stage stage, Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        return switch (stage) {
            case CONNECT -> failed(what, Kind.TRANSIENT, "no connection: " + message + CHECK_SERVER, cause);
            case OPEN ->
                failed(what, Kind.TRANSIENT, "connection lost before the commit: " + message + TRY_AGAIN, cause);
            case COMMIT ->
                failed(what, Kind.UNKNOWN, "no reply, so it may have been committed: " + message + CHECK_DATA, cause);
        };
    }

    /** The server cannot tell a forgotten advance from one that a crash has lost, but this process can. (E2) */
    private static FencingException notAdvanced(String message, Throwable cause) {
        Matcher refusal = NOT_ADVANCED.matcher(message);
        OptionalLong lost = !refusal.find()
                ? OptionalLong.empty()
                : KnownTokens.unflushed()
                        .filter(token -> refusal.group(2).equals(token.lock()))
                        .mapToLong(FencingToken::value)
                        .filter(value -> refusal.group(1) == null || value == Long.parseLong(refusal.group(1)))
                        .max();
        return lost.isPresent()
                ? new StaleTokenException(refusal.group(2), lost.getAsLong(), 0, cause)
                : new FencingGuardException(Kind.PERMANENT, message, cause);
    }

    private static FencingException stale(String message, Throwable cause) {
        Matcher matcher = STALE.matcher(message);
        if (!matcher.find()) {
            return new FencingGuardException(
                    Kind.PERMANENT, "unexpected message for SQLSTATE FG001: " + message, cause);
        }
        return new StaleTokenException(
                matcher.group(2), Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(3)), cause);
    }
}
