package io.reactivelock.vertx.idempotency;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.idempotency.internal.Intake;
import io.reactivelock.idempotency.internal.Keys;
import io.reactivelock.idempotency.internal.Problem;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.RoutingContext;

/** The limits of memory and time for the body of a request with a key, until its work takes the request over. (R11) */
final class Upload {
    private static final String NAME = Upload.class.getName();

    private final RoutingContext context;
    private final Intake.Ticket ticket;
    private final long timer;

    private Upload(RoutingContext context, IdempotencyOptions options, Intake intake, Intake.Ticket ticket) {
        this.context = context;
        this.ticket = ticket;
        this.timer = context.vertx().setTimer(options.timeLimit().toMillis(), id -> {
            ticket.close();
            if (!context.request().isEnded() && !context.response().headWritten()) {
                Exchange.send(context, intake.refuse(Problem.slowRequest(options)))
                        .onComplete(sent -> hangUp(context));
            }
        });
    }

    /** Passes a request on to the {@code BodyHandler}, or refuses it. */
    static void begin(RoutingContext context, IdempotencyOptions options, Intake intake) {
        HttpServerRequest request = context.request();
        if (!request.isEnded()
                && context.get(NAME) == null
                && options.methods().contains(request.method().name())
                && request.headers().contains(Keys.HEADER)) {
            Upload upload;
            try {
                upload = new Upload(context, options, intake, intake.admit(longest(request, options)));
            } catch (Problem problem) {
                Exchange.send(context, intake.refuse(problem));
                return;
            }
            context.put(NAME, upload).addHeadersEndHandler(nothing -> upload.close());
            request.end()
                    .onSuccess(read -> upload.ticket.resize(Math.min(request.bytesRead(), longest(request, options))))
                    .onFailure(gone -> upload.close());
        }
        context.next();
    }

    /** Returns the ticket of a request whose body has arrived. The caller closes it. */
    static Intake.Ticket end(RoutingContext context, Intake intake) {
        Upload upload = context.get(NAME);
        int length = Math.max(0, context.body().length());
        if (upload == null || !context.vertx().cancelTimer(upload.timer)) {
            return intake.admit(length);
        }
        upload.ticket.resize(length);
        return upload.ticket;
    }

    /** A {@code BodyHandler} reports no progress, so a body without a length counts as the longest. */
    private static long longest(HttpServerRequest request, IdempotencyOptions options) {
        String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        if (length == null && isHttp1(request) && request.getHeader(HttpHeaders.TRANSFER_ENCODING) == null) {
            return 0;
        }
        return length != null && length.matches("[0-9]{1,18}") ? Long.parseLong(length) : options.maxRequestBody();
    }

    private static boolean isHttp1(HttpServerRequest request) {
        return request.version() == HttpVersion.HTTP_1_0 || request.version() == HttpVersion.HTTP_1_1;
    }

    /** Frees the part that the {@code BodyHandler} has read. */
    private static void hangUp(RoutingContext context) {
        if (isHttp1(context.request())) {
            context.request().connection().close();
        } else {
            context.response().reset();
        }
    }

    private void close() {
        context.vertx().cancelTimer(timer);
        ticket.close();
    }
}
