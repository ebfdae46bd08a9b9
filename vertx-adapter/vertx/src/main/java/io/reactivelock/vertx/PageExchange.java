package io.reactivelock.vertx;

import io.reactivelock.operate.page.LockPage;
import io.reactivelock.operate.page.PageReply;
import io.reactivelock.operate.page.PageRequest;
import io.reactivelock.operate.page.PageViewer;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/** One request to the web page, and its response. */
record PageExchange(
        Context context, LockPage page, HttpServerRequest request, HttpServerResponse response, PageViewer viewer) {
    private static final Logger LOG = Loggers.getLogger(VertxLockPage.class);
    private static final int TOO_LARGE = 413;
    private static final int SERVER_ERROR = 500;

    void start(@Nullable Buffer body) {
        if (body != null) {
            respond(body);
        } else if (!request.isEnded()) {
            read();
        } else if (request.method().equals(HttpMethod.POST) && request.bytesRead() > 0) {
            refuse(SERVER_ERROR, "The request's body was already read. Pass it to handle, or pause the request.");
        } else {
            respond(Buffer.buffer());
        }
    }

    private void read() {
        Buffer body = Buffer.buffer();
        request.handler(chunk -> {
            // Discards the rest of a long body, so that the connection stays usable.
            if (body.length() <= PageRequest.MAX_BODY_BYTES) {
                body.appendBuffer(chunk);
                if (body.length() > PageRequest.MAX_BODY_BYTES) {
                    respond(body);
                }
            }
        });
        request.endHandler(end -> {
            if (body.length() <= PageRequest.MAX_BODY_BYTES) {
                respond(body);
            }
        });
        request.resume();
    }

    private void respond(Buffer body) {
        if (body.length() > PageRequest.MAX_BODY_BYTES) {
            refuse(TOO_LARGE, "The body must have at most " + PageRequest.MAX_BODY_BYTES + " bytes.");
            return;
        }
        PageRequest call =
                new PageRequest(request.method().name(), request.query(), request::getHeader, body.toString());
        page.respond(call, viewer).subscribe(reply -> context.runOnContext(now -> write(reply)), this::fail);
    }

    private void write(PageReply reply) {
        if (isOver()) {
            return;
        }
        response.setStatusCode(reply.status());
        reply.headers().forEach(response::putHeader);
        var _ = response.end(reply.body()); // a failure means that the browser has left
    }

    private void fail(Throwable failure) {
        LOG.warn("a request to the web page failed", failure);
        context.runOnContext(now -> refuse(SERVER_ERROR, "The request failed. The server's log has the cause."));
    }

    private void refuse(int status, String sentence) {
        if (isOver()) {
            return;
        }
        if (!response.headWritten()) {
            response.setStatusCode(status).putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8");
        }
        var _ = response.end(sentence);
    }

    /** The browser may have left, or a timeout handler may have answered. */
    private boolean isOver() {
        return response.closed() || response.ended();
    }
}
