package io.reactivelock.idempotency.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.idempotency.IdempotencyOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The decisions for one request with a key. An adapter records {@link #operation()} in a transaction. If the operation
 * is new, the adapter calls {@link #begin}, runs the handler, and stores the text of {@link #answer}. After the
 * transaction, it sends the response of {@link #committed} or {@link #failed}. The calls may come from any thread.
 */
public final class Attempt {
    private static final Logger LOG = Loggers.getLogger(Attempt.class);

    /** These reject the credentials or the moment, not the request. A retry must be able to get past them. (R5) */
    private static final Set<Integer> TEMPORARY = Set.of(401, 403, 407, 408, 425, 429);

    private final IdempotencyOptions options;
    private final String operation;
    private final String fingerprint;

    /** Null until the handler starts. */
    private volatile @Nullable List<Map.Entry<String, String>> earlierHeaders;

    /** Null until the handler has answered. */
    private volatile @Nullable Response answer;

    /**
     * @param caller the owner of the key, or null for the scope that all anonymous callers share
     * @param target the path and the query, as the client sent them
     * @throws Problem if the caller is blank, because all such callers would get each other's responses
     */
    public Attempt(
            IdempotencyOptions options,
            @Nullable String caller,
            String key,
            String method,
            String target,
            byte[] body) {
        if (caller != null && caller.isBlank()) {
            throw Problem.internal("The caller of a request with an Idempotency-Key must have a name.");
        }
        this.options = options;
        this.operation = Digests.operation(caller, key);
        this.fingerprint = Digests.fingerprint(method, target, body);
    }

    /** Tells whether a response with this status commits its work. */
    public static boolean commits(IdempotencyOptions options, int status) {
        return status >= 200 && !TEMPORARY.contains(status) && (status < 500 || options.storeServerErrors());
    }

    /** Returns the operation id of the caller's key. */
    public String operation() {
        return operation;
    }

    /**
     * Notes that the handler starts.
     *
     * @param headers the headers that the response has so far
     */
    public void begin(List<? extends Map.Entry<String, String>> headers) {
        earlierHeaders = Headers.copy(headers);
    }

    /**
     * Returns the result to store, or throws if the transaction must roll back. Pass that error to {@link #failed}.
     *
     * @param response the handler's response, with or without the earlier headers
     */
    public String answer(Response response) {
        List<Map.Entry<String, String>> earlier = earlierHeaders;
        if (earlier == null) {
            throw new IllegalStateException("begin() must precede answer()");
        }
        answer = response;
        if (response.body().length > options.maxResponseBody()) {
            throw Problem.responseTooLarge(options);
        }
        int status = response.status();
        if (!commits(options, status)) {
            throw new NotStored();
        }
        Response stored = new Response(status, Headers.toStore(earlier, response.headers()), response.body());
        return new StoredResponse(fingerprint, stored).encode();
    }

    /**
     * Returns the response after a commit: the handler's own, a replay or a problem.
     *
     * @param result the stored result, or null if the operation has none
     */
    public Response committed(@Nullable String result) {
        Response own = answer;
        if (own != null) {
            return own;
        }
        if (result == null) {
            // the sweep can delete an expired key between the conflict with it and the read of its result
            return logged(Problem.unavailable("The response for this Idempotency-Key is missing."), null);
        }
        StoredResponse stored;
        try {
            stored = StoredResponse.decode(result);
        } catch (IllegalArgumentException e) {
            return logged(
                    Problem.internal("The request was processed earlier, but this server cannot read its response."),
                    e);
        }
        if (!stored.fingerprint().equals(fingerprint)) {
            return Problem.otherRequest().response();
        }
        List<Map.Entry<String, String>> headers =
                new ArrayList<>(stored.response().headers());
        headers.add(Map.entry(Headers.REPLAYED, "true"));
        return new Response(
                stored.response().status(), headers, stored.response().body());
    }

    /**
     * Returns the response after a failed transaction, and logs a failure of the server. Returns empty for an error of
     * the handler, which belongs to the framework's error handling.
     */
    public Optional<Response> failed(Throwable error) {
        Response own = answer;
        if (error instanceof Problem problem) {
            return Optional.of(logged(problem, null));
        }
        if (earlierHeaders != null && own == null) {
            return Optional.empty();
        }
        if (own != null && error instanceof NotStored) {
            return Optional.of(own);
        }
        if (error instanceof FencingGuardException failure) {
            if (failure.isStillRunning()) {
                return Optional.of(Problem.stillRunning().response());
            }
            if (failure.isTransient()) {
                String event = failure.isOutcomeUnknown()
                        ? "The database did not confirm the commit, so the request may have taken effect."
                        : "The database is not available.";
                return Optional.of(logged(Problem.unavailable(event), error));
            }
            if (own != null && own.status() >= 400) {
                // PostgreSQL stores nothing after a failed statement, which the handler has turned into this response
                LOG.info("response {} to {} was not stored: {}", own.status(), this, error.getMessage());
                return Optional.of(own);
            }
        }
        return Optional.of(logged(Problem.internal("The Idempotency-Key could not be stored."), error));
    }

    private Response logged(Problem problem, @Nullable Throwable cause) {
        Response response = problem.response();
        LOG.warn(this + " failed with status " + response.status(), cause == null ? problem : cause);
        return response;
    }

    @Override
    public String toString() {
        return "request " + operation + " of '" + options.consumer() + "'";
    }

    /** Rolls back the work of a response that the client still gets. */
    private static final class NotStored extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NotStored() {
            super("the response is not stored", null, false, false);
        }
    }
}
