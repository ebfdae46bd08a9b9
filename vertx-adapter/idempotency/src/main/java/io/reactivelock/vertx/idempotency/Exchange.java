package io.reactivelock.vertx.idempotency;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Attempt;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.idempotency.internal.Response;
import io.reactivelock.pgguard.VertxOnce;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.internal.ContextInternal;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.HttpException;
import io.vertx.sqlclient.SqlConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** One request, from its transaction to its response. All steps run on the request's context. */
final class Exchange {
    private static final Logger LOG = System.getLogger(Exchange.class.getName());

    private final RoutingContext context;
    private final HttpServerResponse response;
    private final IdempotencyOptions options;
    private final IdempotentWork work;
    private final ContextInternal requestContext;

    /** The work's own result, which arrives on the request's context from any thread. */
    private final Promise<IdempotentResponse> outcome;

    private volatile boolean transactionEnded;

    Exchange(RoutingContext context, IdempotencyOptions options, IdempotentWork work) {
        this.context = context;
        this.response = context.response();
        this.options = options;
        this.work = work;
        this.requestContext = (ContextInternal) context.vertx().getOrCreateContext();
        this.outcome = requestContext.promise();
    }

    /** The end of the time limit. */
    private static final class Late extends TimeoutException {
        private static final long serialVersionUID = 1L;

        Late(IdempotencyOptions options) {
            super("the work did not end within " + options.timeLimit() + ", so it was rolled back");
        }
    }

    /** Rolls back a request without a key, whose client still gets the response. */
    private static final class RolledBack extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient Response response;

        RolledBack(Response response) {
            super("status " + response.status() + " rolls back", null, false, false);
            this.response = response;
        }
    }

    void runOnce(VertxOnce once, Attempt attempt) {
        once.remember(
                        attempt.operation(),
                        transaction -> work(transaction).map(answer -> {
                            // begun only now, so that the attempt also explains a connection that the work has lost
                            attempt.begin(List.of());
                            return attempt.answer(answer);
                        }))
                .map(result -> attempt.committed(result.orElse(null)))
                .recover(error -> error == outcome.future().cause()
                        ? Future.failedFuture(error)
                        : Future.succeededFuture(
                                attempt.failed(error instanceof Late ? Problem.timeLimit(options) : error)
                                        .orElseThrow()))
                .onComplete(this::finish);
    }

    /** Commits the same statuses as with a key, so that the header does not change the effect of a request. */
    void runWithoutKey(VertxOnce once) {
        once.runWithoutId(transaction -> work(transaction)
                        .compose(answer -> Attempt.commits(options, answer.status())
                                ? Future.succeededFuture(answer)
                                : Future.failedFuture(new RolledBack(answer))))
                .recover(this::failedWithoutKey)
                .onComplete(this::finish);
    }

    private Future<Response> failedWithoutKey(Throwable error) {
        if (error instanceof RolledBack rolledBack) {
            return Future.succeededFuture(rolledBack.response);
        }
        IdempotentResponse answer = outcome.future().result();
        // PostgreSQL commits nothing after a failed statement, which the work has turned into this response
        if (error instanceof FencingGuardException failure
                && !failure.isTransient()
                && answer != null
                && answer.response().status() >= 400) {
            return Future.succeededFuture(answer.response());
        }
        return Future.failedFuture(error instanceof Late ? new HttpException(503, error) : error);
    }

    private Future<Response> work(SqlConnection transaction) {
        if (isAnswered()) {
            return misuse("The request was answered while it waited for its transaction.");
        }
        // Vert.x cannot hold back a response that the work sends itself. It must not report an uncommitted success.
        context.addHeadersEndHandler(nothing -> {
            if (!transactionEnded && response.getStatusCode() < 400) {
                response.setStatusCode(500);
            }
        });
        List<Map.Entry<String, String>> earlier = headers();
        Future<Response> limited = outcome.future()
                .timeout(options.timeLimit().toMillis(), TimeUnit.MILLISECONDS)
                .recover(error -> Future.failedFuture(error == outcome.future().cause() ? error : new Late(options)))
                .transform(result -> checked(result, earlier));
        // a task of its own, because work that waits on a virtual thread returns only at its end
        requestContext.runOnContext(nothing -> Future.<IdempotentResponse>future(
                        begun -> Objects.requireNonNull(work.run(context, transaction), "the work returned no future")
                                .onComplete(begun))
                .onComplete(outcome));
        return limited;
    }

    private Future<Response> checked(AsyncResult<IdempotentResponse> result, List<Map.Entry<String, String>> earlier) {
        boolean isAnswered = isAnswered();
        boolean hasOwnHeaders = !isAnswered && !headers().equals(earlier);
        if (hasOwnHeaders) {
            response.headers().clear();
            earlier.forEach(header -> response.headers().add(header.getKey(), header.getValue()));
        }
        if (result.failed()) {
            return Future.failedFuture(result.cause());
        }
        if (isAnswered) {
            return misuse("The request was answered or failed before its work had returned a response.");
        }
        if (hasOwnHeaders) {
            return misuse("The work must set its headers on the IdempotentResponse, so that a replay has them.");
        }
        return result.result() == null
                ? misuse("The work must return an IdempotentResponse, but returned null.")
                : Future.succeededFuture(result.result().response());
    }

    private static Future<Response> misuse(String rule) {
        return Future.failedFuture(Problem.internal(rule + " The request was rolled back."));
    }

    /** Tells whether the work, or another handler such as a TimeoutHandler, has taken over the response. */
    private boolean isAnswered() {
        return response.headWritten() || response.ended() || context.failed();
    }

    private List<Map.Entry<String, String>> headers() {
        return response.headers().entries().stream()
                .map(header -> Map.entry(header.getKey(), header.getValue()))
                .toList();
    }

    private void finish(AsyncResult<Response> result) {
        transactionEnded = true;
        if (!isAnswered()) {
            if (result.succeeded()) {
                send(context, result.result());
            } else {
                context.fail(result.cause());
            }
            return;
        }
        if (result.failed()) {
            LOG.log(Level.WARNING, "A request failed after its response had begun", result.cause());
        }
        if (response.headWritten() && !response.ended()) {
            response.reset();
        }
    }

    /** Sends a response. A client that has disconnected gets it with its retry. (R8) */
    static void send(RoutingContext context, Response answer) {
        if (!context.request().isEnded()) {
            context.request().resume(); // a paused body would block the next request on this connection
        }
        HttpServerResponse response = context.response().setStatusCode(answer.status());
        answer.headers().stream()
                .map(Map.Entry::getKey)
                .filter(name -> !name.equalsIgnoreCase("Set-Cookie"))
                .forEach(response.headers()::remove);
        answer.headers().forEach(header -> response.headers().add(header.getKey(), header.getValue()));
        response.end(Buffer.buffer(answer.body()));
    }
}
