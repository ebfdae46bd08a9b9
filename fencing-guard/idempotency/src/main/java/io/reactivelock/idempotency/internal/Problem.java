package io.reactivelock.idempotency.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.Texts;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An error that the client gets as problem details (RFC 9457). A detail states the rule. It has no text of the
 * database's errors, which belong in the log.
 */
public final class Problem extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final String LINK =
            "<https://github.com/reactive-lock/reactive-lock/blob/main/docs/idempotency.md#responses>"
                    + "; rel=\"describedby\"; type=\"text/html\"";

    /** Clients compare the names, so they must not change. */
    enum Type {
        KEY_MISSING(400, "Bad Request"),
        KEY_INVALID(400, "Bad Request"),
        BODY_TIMEOUT(408, "Request Timeout"),
        KEY_IN_USE(409, "Conflict"),
        BODY_TOO_LARGE(413, "Content Too Large"),
        BODY_UNSUPPORTED(415, "Unsupported Media Type"),
        KEY_REUSED(422, "Unprocessable Content"),
        ROLLED_BACK,
        MISUSE,
        RESPONSE_TOO_LARGE,
        RESPONSE_UNREADABLE,
        KEY_NOT_STORED,
        OVERLOADED(503, "Service Unavailable"),
        TIME_LIMIT(503, "Service Unavailable"),
        DATABASE_UNAVAILABLE(503, "Service Unavailable"),
        COMMIT_UNCONFIRMED(503, "Service Unavailable"),
        RESPONSE_MISSING(503, "Service Unavailable");

        private final int status;
        private final String title;

        Type() {
            this(500, "Internal Server Error");
        }

        Type(int status, String title) {
            this.status = status;
            this.title = title;
        }
    }

    private final Type type;

    Problem(Type type, String detail) {
        this(type, detail, null);
    }

    Problem(Type type, String detail, @Nullable Throwable cause) {
        super(type.status == 503 ? detail + " Retry with the same key." : detail, cause, false, false);
        this.type = type;
    }

    public static Problem requestTooLarge(IdempotencyOptions options) {
        return new Problem(
                Type.BODY_TOO_LARGE,
                "The body of a request with an Idempotency-Key must have at most " + options.maxRequestBody()
                        + " bytes.");
    }

    public static Problem slowRequest(IdempotencyOptions options) {
        return new Problem(
                Type.BODY_TIMEOUT,
                "The body of a request with an Idempotency-Key must arrive within "
                        + Texts.duration(options.timeLimit()) + ".");
    }

    public static Problem responseTooLarge(IdempotencyOptions options) {
        return new Problem(
                Type.RESPONSE_TOO_LARGE,
                "The body of a response to a request with an Idempotency-Key must have at most "
                        + options.maxResponseBody() + " bytes. The request was rolled back.");
    }

    public static Problem timeLimit(IdempotencyOptions options) {
        return new Problem(
                Type.TIME_LIMIT,
                "The response was not complete within " + Texts.duration(options.timeLimit())
                        + ", so the request was rolled back.");
    }

    public static Problem unsupportedBody(String detail) {
        return new Problem(Type.BODY_UNSUPPORTED, detail);
    }

    /** Returns the problem of an application that breaks a rule. */
    public static Problem misuse(String rule) {
        return new Problem(Type.MISUSE, rule);
    }

    /** Returns the problem of a handler that has responded, although its work cannot commit. */
    public static Problem rolledBack(String reason, @Nullable Throwable cause) {
        return new Problem(Type.ROLLED_BACK, reason + " The request was rolled back.", cause);
    }

    public static Problem unavailable(Throwable cause) {
        return new Problem(Type.DATABASE_UNAVAILABLE, "The database is not available.", cause);
    }

    /** Explains an error of the guard's own statements. */
    public static Problem ofDatabase(Throwable error) {
        if (error instanceof FencingGuardException failure) {
            if (failure.isStillRunning()) {
                return new Problem(
                        Type.KEY_IN_USE,
                        "A request with this Idempotency-Key is still running. Retry with the same key.");
            }
            if (failure.isOutcomeUnknown()) {
                String event = "The database did not confirm the commit, so the request may have taken effect.";
                return new Problem(Type.COMMIT_UNCONFIRMED, event, error);
            }
            if (failure.isTransient()) {
                return unavailable(error);
            }
        }
        if (has(error, FailureReason.TRANSACTION_ABORTED)) {
            return rolledBack("The handler ignored a failed statement, which aborts a transaction.", error);
        }
        if (has(error, FailureReason.TRANSACTION_ENDED_BY_WORK)) {
            String reason = "The handler ignored a deadlock, or sent a statement that ends a transaction.";
            return new Problem(Type.MISUSE, reason, error);
        }
        return has(error, FailureReason.RESULT_TOO_LONG)
                ? new Problem(Type.RESPONSE_TOO_LARGE, "The response does not fit its column.", error)
                : new Problem(Type.KEY_NOT_STORED, "The Idempotency-Key could not be stored.", error);
    }

    /** A framework may have wrapped the guard's exception. The limit ends a cycle of causes. */
    private static boolean has(Throwable error, FailureReason reason) {
        return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
                .limit(16)
                .anyMatch(reason::isOf);
    }

    boolean isRolledBack() {
        return type == Type.ROLLED_BACK;
    }

    Response response() {
        List<Map.Entry<String, String>> headers = new ArrayList<>();
        headers.add(Map.entry("Content-Type", "application/problem+json"));
        headers.add(Map.entry("Link", LINK));
        if (type.status == 409 || type.status == 503) {
            headers.add(Map.entry("Retry-After", "1"));
        }
        StringBuilder json = new StringBuilder("{\"type\":\"urn:reactive-lock:"
                + type.name().toLowerCase(Locale.ROOT).replace('_', '-') + "\",\"title\":\"" + type.title
                + "\",\"status\":" + type.status + ",\"detail\":\"");
        String.valueOf(getMessage()).chars().forEach(c -> CanonicalJson.escape(json, (char) c));
        return new Response(type.status, headers, Set.of(), (json + "\"}").getBytes(UTF_8), outcome());
    }

    private RequestOutcome outcome() {
        return switch (type) {
            case KEY_IN_USE -> RequestOutcome.CONFLICT;
            case KEY_REUSED -> RequestOutcome.MISMATCH;
            case OVERLOADED -> RequestOutcome.OVERLOAD;
            default -> type.status < 500 ? RequestOutcome.INVALID : RequestOutcome.FAILURE;
        };
    }
}
