package io.reactivelock.vertx.idempotency;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Attempt;
import io.reactivelock.idempotency.internal.Intake;
import io.reactivelock.idempotency.internal.Problem;
import io.reactivelock.idempotency.internal.Response;
import io.reactivelock.pgguard.internal.Futures;
import io.reactivelock.shared.internal.Texts;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.internal.ContextInternal;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.HttpException;
import io.vertx.sqlclient.SqlConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** One request, from its transaction to its response. All steps run on the request's context. */
final class Exchange {
    private static final Logger LOG = System.getLogger(Exchange.class.getName());
    private static final Duration LOOK_FOR_CLIENT = Duration.ofMillis(250);

    private final RoutingContext context;
    private final HttpServerResponse response;
    private final IdempotencyOptions options;
    private final IdempotentWork work;
    private final ContextInternal requestContext;

    /** The work's own result, which arrives on the request's context from any thread. */
    private final Promise<IdempotentResponse> outcome;

    private volatile boolean hasTurn;
    private volatile boolean transactionEnded;

    /** Null until the work starts. */
    private volatile @Nullable List<Cookie> earlierCookies;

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
            super("the work did not end within " + Texts.duration(options.timeLimit()) + ", so it was rolled back");
        }
    }

    /** @throws Problem if the body does not fit */
    void runOnce(SqlOnce<SqlConnection> once, Intake intake, Attempt attempt) {
        Intake.Ticket ticket = Upload.end(context, intake);
        Function<SqlConnection, Mono<String>> handler =
                Futures.work(transaction -> work(transaction).map(answer -> {
                    attempt.begin(List.of());
                    return attempt.answer(answer, false);
                }));
        Mono<String> transaction = once.serve(attempt.operation(), (connection, _) -> handler.apply(connection))
                .doFirst(() -> hasTurn = true)
                .onErrorMap(Late.class, late -> Problem.timeLimit(options))
                .doOnError(error -> {
                    // begun only now, so that the attempt also explains a connection that the work has lost
                    if (error == outcome.future().cause()) {
                        attempt.begin(List.of());
                    }
                });
        // a close handler would replace that of the application
        Flux<Long> gone = Flux.interval(LOOK_FOR_CLIENT)
                .takeWhile(tick -> !hasTurn)
                .filter(tick -> response.closed() || response.ended())
                .concatWith(Mono.never());
        Futures.start(intake.serve(
                                attempt,
                                ticket,
                                transaction,
                                task -> requestContext.runOnContext(nothing -> task.run()))
                        .takeUntilOther(gone))
                .onComplete(result -> {
                    ticket.close();
                    finish(result, attempt.hasCommitted());
                });
    }

    /** Commits the same responses as with a key, so that the header does not change the effect of a request. */
    void runWithoutKey(SqlOnce<SqlConnection> once) {
        Future<Response> committed = Futures.start(once.serveWithoutId(Futures.work(transaction -> work(transaction)
                .compose(answer -> Attempt.commits(options, answer)
                        ? Future.succeededFuture(answer)
                        : Future.failedFuture(new Attempt.Undone())))));
        committed.recover(this::failedWithoutKey).onComplete(result -> finish(result, committed.succeeded()));
    }

    private Future<Response> failedWithoutKey(Throwable error) {
        IdempotentResponse answer = outcome.future().result();
        // PostgreSQL commits nothing after a failed statement, which the work has turned into its response
        boolean cannotCommit = error instanceof FencingGuardException failure
                && failure.kind() == FencingGuardException.Kind.PERMANENT;
        if (answer != null
                && (error instanceof Attempt.Undone
                        || (cannotCommit && answer.response().status() >= 400))) {
            return Future.succeededFuture(Attempt.afterRollback(List.of(), answer.response()));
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
        earlierCookies = List.copyOf(context.request().cookies());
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
        return Future.failedFuture(Problem.misuse(rule + " The request was rolled back."));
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

    /** The request and the response share their cookies. (R6) */
    private void restoreCookies() {
        List<Cookie> earlier = earlierCookies;
        if (earlier == null) {
            return;
        }
        for (Cookie cookie : List.copyOf(context.request().cookies())) {
            if (!earlier.contains(cookie)) {
                response.removeCookie(cookie.getName(), cookie.getDomain(), cookie.getPath(), false);
            }
        }
        earlier.forEach(response::addCookie);
    }

    /** @param result has no response if the client has left the queue */
    private void finish(AsyncResult<Response> result, boolean hasCommitted) {
        transactionEnded = true;
        if (!isAnswered()) {
            if (!hasCommitted) {
                restoreCookies();
            }
            if (result.failed()) {
                context.fail(result.cause());
            } else if (result.result() != null) {
                send(context, result.result());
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
    static Future<Void> send(RoutingContext context, Response answer) {
        if (!context.request().isEnded()) {
            context.request().resume(); // a paused body would block the next request on this connection
        }
        HttpServerResponse response = context.response().setStatusCode(answer.status());
        answer.removed().forEach(response.headers()::remove);
        answer.headers().stream()
                .map(Map.Entry::getKey)
                .filter(name -> !name.equalsIgnoreCase("Set-Cookie"))
                .forEach(response.headers()::remove);
        answer.headers().forEach(header -> response.headers().add(header.getKey(), header.getValue()));
        return response.end(Buffer.buffer(answer.body()));
    }
}
