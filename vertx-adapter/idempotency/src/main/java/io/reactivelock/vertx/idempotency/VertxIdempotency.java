package io.reactivelock.vertx.idempotency;

import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Intake;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.idempotency.internal.Storage;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.reactivelock.pgguard.internal.ClientPool;
import io.reactivelock.vertx.internal.VertxVersion;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.SecurityPolicyHandler;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Vert.x Web handlers for requests with an {@code Idempotency-Key} header. Key, work and response commit in one
 * transaction, and each retry gets the stored response. Thread-safe.
 *
 * <pre>{@code
 * VertxIdempotency idempotency = VertxIdempotency.create(vertx, database, IdempotencyOptions.defaults());
 * idempotency.withBody(router.post("/payments")).handler(idempotency.handler((context, transaction) -> transaction
 *         .preparedQuery("INSERT INTO payment (amount) VALUES ($1)")
 *         .execute(Tuple.of(context.body().asJsonObject().getLong("amount")))
 *         .map(rows -> IdempotentResponse.of(201))));
 * }</pre>
 *
 * <p>The keys are in the table that {@link VertxFencingGuard#createSchema} creates. An instance deletes expired keys
 * periodically, until it is closed or the verticle that created it is undeployed.
 */
public final class VertxIdempotency implements AutoCloseable {
    private final IdempotencyOptions options;
    private final SqlOnce<SqlConnection> once;
    private final Intake intake;
    private final Sweep sweep;

    private VertxIdempotency(Vertx vertx, ClientPool pool, IdempotencyOptions options) {
        this.options = Objects.requireNonNull(options, "options");
        SqlOnce<SqlConnection> ids = new SqlOnce<>(
                        new CallRunner<>(pool, Storage.guardOptions(options)), options.consumer(), true)
                .maxWait(options.maxWait())
                .maxResult(Storage.maxResult(options));
        this.once = ids;
        this.intake = new Intake(
                options,
                ClientInternals.maxSize(pool.pool()),
                new Intake.Store(ids::lookUp, (operation, result) -> ids.remember(operation, _ -> result)));
        this.sweep = new Sweep(Objects.requireNonNull(vertx, "vertx"), once, options);
    }

    /**
     * Creates an instance, and starts the periodic deletion of expired keys. The first instance of a JVM blocks while
     * it reads its SQL from the class path.
     *
     * @param vertx the source of the timer
     * @param pool a pool of the PostgreSQL or MySQL client; the caller remains responsible for closing it
     * @param options the limits and other settings
     * @return a new instance
     */
    public static VertxIdempotency create(Vertx vertx, Pool pool, IdempotencyOptions options) {
        VertxVersion.require();
        boolean isMySql = ClientInternals.isMySql(Objects.requireNonNull(pool, "pool"));
        return new VertxIdempotency(vertx, new ClientPool(pool, isMySql), options);
    }

    /**
     * Creates an instance on MySQL or MariaDB, for a pool inside a wrapper such as a CDI proxy. {@link #create} cannot
     * see the client behind a wrapper, and assumes PostgreSQL.
     *
     * @param vertx the source of the timer
     * @param pool a pool of the MySQL client; the caller remains responsible for closing it
     * @param options the limits and other settings
     * @return a new instance
     */
    public static VertxIdempotency createForMySql(Vertx vertx, Pool pool, IdempotencyOptions options) {
        VertxVersion.require();
        return new VertxIdempotency(vertx, new ClientPool(pool, true), options);
    }

    /**
     * Adds a {@link BodyHandler} to a route. A body above {@link IdempotencyOptions#maxRequestBody()} gets 413 as
     * problem details, as soon as its length is known, with or without a key. A body with a key counts toward {@link
     * IdempotencyOptions#maxMemory()} before it is read. A {@code BodyHandler} of your own works too, but reads first.
     *
     * @param route a route without authentication or user handlers so far
     * @return the same route
     */
    public Route withBody(Route route) {
        SecurityPolicyHandler admission = context -> Upload.begin(context, options, intake);
        return route.handler(admission)
                .handler(BodyHandler.create(false).setBodyLimit(options.maxRequestBody()))
                .failureHandler(context -> {
                    boolean isOfBodyHandler = context.statusCode() == 413
                            && context.failure() == null
                            && context.body().buffer() == null;
                    if (isOfBodyHandler) {
                        Exchange.send(context, intake.refuse(Problem.requestTooLarge(options)));
                    } else {
                        context.next();
                    }
                });
    }

    /**
     * Returns a handler whose keys belong to the subject of the request's user. All requests without a user share one
     * scope, and a user without a subject gets 500.
     *
     * @param work the work of the route
     * @return the last handler of the route
     * @see #handler(Function, IdempotentWork)
     */
    public Handler<RoutingContext> handler(IdempotentWork work) {
        return handler(Requests.SUBJECT, work);
    }

    /**
     * Returns a handler that runs the work once for each caller and key, and sends its response after the commit. The
     * route needs a {@link BodyHandler} first. A request that has no key and needs none runs in a transaction too, but
     * stores nothing.
     *
     * @param caller returns the owner of the request's key, or null for the scope that all anonymous callers share
     * @param work the work of the route
     * @return the last handler of the route
     */
    public Handler<RoutingContext> handler(Function<RoutingContext, @Nullable String> caller, IdempotentWork work) {
        Objects.requireNonNull(caller, "caller");
        Objects.requireNonNull(work, "work");
        return context -> {
            Exchange exchange = new Exchange(context, options, work);
            try {
                Requests.attempt(context, options, caller)
                        .ifPresentOrElse(
                                attempt -> exchange.runOnce(once, intake, attempt), () -> exchange.runWithoutKey(once));
            } catch (Problem problem) {
                Exchange.send(context, intake.refuse(problem));
            }
        };
    }

    /** Stops the periodic deletion of expired keys. A running deletion ends by itself, and handlers keep working. */
    @Override
    public void close() {
        sweep.stop();
    }
}
