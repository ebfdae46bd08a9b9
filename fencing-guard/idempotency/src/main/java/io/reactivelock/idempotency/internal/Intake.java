package io.reactivelock.idempotency.internal;

import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import io.reactivelock.idempotency.IdempotencyOptions;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The limits for all requests with a key, and their count. Thread-safe. (R11)
 *
 * <pre>{@code
 * the request finds               it
 * ------------------------------  ----------------------------------------------------------
 * no memory for its body          gets 503 before the body is read
 * a free permit                   runs its transaction
 * no permit, and a short queue    waits; looks for a stored response; gets 503 after its time
 * no permit, and a full queue     looks for a stored response, or else gets 503
 * }</pre>
 *
 * <p>The queue and large bodies get three quarters of the memory, so they cannot keep a small retry from its replay.
 * Large bodies also have their own line for the look at a stored response.
 */
public final class Intake {
    private static final Logger LOG = Loggers.getLogger(Intake.class);

    /** The memory that a request counts beside its body, and the size of a small body. */
    private static final int OVERHEAD = 16 * 1024;

    private static final int USUAL_POOL = 10;

    /** Most waits end sooner, and so need no further query. */
    private static final Duration BEFORE_LOOK_UP = Duration.ofMillis(50);

    private final IdempotencyOptions options;
    private final Store store;
    private final ConcurrencyLimiter running;
    private final ConcurrencyLimiter smallLookUps = new ConcurrencyLimiter(1);
    private final ConcurrencyLimiter largeLookUps = new ConcurrencyLimiter(1);
    private final long memory;
    private long used;

    /**
     * The stored results, apart from the transaction of a handler.
     *
     * @param lookUp emits the result of a done operation
     * @param remember stores a result unless its operation is done, and emits the stored one
     */
    public record Store(
            Function<String, Mono<String>> lookUp, BiFunction<String, Mono<String>, Mono<String>> remember) {}

    /** @param poolSize the most connections of the pool, or 0 if that is unknown */
    public Intake(IdempotencyOptions options, int poolSize, Store store) {
        int size = poolSize > 0 ? poolSize : USUAL_POOL;
        int spare = Math.max(1, size / 5);
        this.options = options;
        this.store = store;
        this.running =
                new ConcurrencyLimiter(options.maxRunning() > 0 ? options.maxRunning() : Math.max(1, size - spare));
        this.memory = Math.max(options.maxMemory(), 2L * options.maxRequestBody());
    }

    /** The memory of one request. */
    public final class Ticket implements AutoCloseable {
        private long bytes;
        private boolean isClosed;

        private Ticket() {}

        /**
         * Counts a body of this length, in place of the earlier one.
         *
         * @throws Problem if the body is too large, or has grown beyond the free memory
         */
        public void resize(long length) {
            if (length > options.maxRequestBody()) {
                throw Problem.requestTooLarge(options);
            }
            synchronized (Intake.this) {
                long more = isClosed ? 0 : OVERHEAD + length - bytes;
                if (more > 0 && used + more > (length > OVERHEAD ? memory / 4 * 3 : memory)) {
                    throw overloaded();
                }
                used += more;
                bytes += more;
            }
        }

        private boolean isLarge() {
            synchronized (Intake.this) {
                return bytes > 2 * OVERHEAD;
            }
        }

        /** Frees the memory. Further calls do nothing. */
        @Override
        public void close() {
            synchronized (Intake.this) {
                used -= bytes;
                bytes = 0;
                isClosed = true;
            }
        }
    }

    /** Returns a ticket for a body of this length, or throws like {@link Ticket#resize}. */
    public Ticket admit(long length) {
        Ticket ticket = new Ticket();
        ticket.resize(length);
        return ticket;
    }

    /**
     * Runs the transaction of an attempt in its turn, and emits the response. A cancel ends only the wait.
     *
     * @param thread runs the database call after a wait
     */
    public Mono<Response> serve(Attempt attempt, Ticket ticket, Mono<String> transaction, Executor thread) {
        Mono<Response> run = attempt.run(transaction, store)
                .doOnNext(this::count)
                .doOnError(ofHandler -> count(RequestOutcome.FIRST_RUN));
        return running.run(
                        run.map(Mono::just),
                        thread,
                        Mono.defer(() -> withoutPermit(attempt, ticket, thread))
                                .map(response -> Mono.just(response).doOnNext(this::count)))
                .flatMap(chosen -> chosen);
    }

    private Mono<Response> withoutPermit(Attempt attempt, Ticket ticket, Executor thread) {
        ConcurrencyLimiter lookUps = ticket.isLarge() ? largeLookUps : smallLookUps;
        boolean mayWait = hasShortQueue();
        Mono<Response> refusal = Mono.fromSupplier(() -> overloaded().response());
        Mono<String> stored = store.lookUp()
                .apply(attempt.operation())
                .doOnError(e -> LOG.debug("Could not look for the response of a waiting request", e))
                .onErrorComplete();
        return Mono.delay(mayWait ? BEFORE_LOOK_UP : Duration.ZERO)
                .publishOn(Schedulers.fromExecutor(thread))
                .then(lookUps.run(stored, thread, Mono.never()))
                .map(attempt::replay)
                .switchIfEmpty(mayWait ? Mono.never() : refusal)
                .timeout(options.maxQueueTime(), refusal);
    }

    private synchronized boolean hasShortQueue() {
        return used <= memory / 4 * 3;
    }

    /** Returns the response for a request that ends before {@link #serve}. */
    public Response refuse(Problem problem) {
        Response response = Attempt.logged("a request of '" + options.consumer() + "'", problem);
        count(response);
        return response;
    }

    private static Problem overloaded() {
        return new Problem(Problem.Type.OVERLOADED, "The server has too many requests with an Idempotency-Key.");
    }

    private void count(Response response) {
        count(response.outcome());
    }

    private void count(RequestOutcome outcome) {
        try {
            options.observer().requestEnded(options.consumer(), outcome);
        } catch (RuntimeException e) {
            LOG.warn("An observer of idempotent requests failed", e);
        }
    }
}
