package io.reactivelock.vertx;

import io.reactivelock.operate.page.LockPage;
import io.reactivelock.operate.page.PageRequest;
import io.reactivelock.operate.page.PageViewer;
import io.reactivelock.vertx.internal.VertxVersion;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A handler that serves the web page of a lock store on any one path. It needs the artifact
 * {@code reactive-lock-operate}. Thread-safe: one handler can serve all verticles.
 *
 * <pre>{@code
 * VertxLockPage page = VertxLockPage.create(vertx, LockPage.create(LockOperations.create(backend), "Redis"));
 * router.route("/locks").handler(route -> page.handle(route.request()));
 * }</pre>
 *
 * <p>The handler authenticates no caller, so put it behind the application's own authentication. The page is read-only
 * unless a request comes with a viewer that {@linkplain PageViewer#revokingAs may revoke}.
 *
 * <p>No call blocks, and the response is written on the caller's context. A body of more than {@link
 * PageRequest#MAX_BODY_BYTES} bytes gets status 413.
 */
public final class VertxLockPage implements Handler<HttpServerRequest> {
    private final Vertx vertx;
    private final LockPage page;

    private VertxLockPage(Vertx vertx, LockPage page) {
        this.vertx = vertx;
        this.page = page;
    }

    /**
     * Creates the handler. It needs no closing.
     *
     * @param vertx the Vertx of the HTTP server
     * @param page the page of the lock store
     * @return the handler
     */
    public static VertxLockPage create(Vertx vertx, LockPage page) {
        VertxVersion.require();
        return new VertxLockPage(Objects.requireNonNull(vertx, "vertx"), Objects.requireNonNull(page, "page"));
    }

    /**
     * Answers a request with the read-only page.
     *
     * @param request the request
     */
    @Override
    public void handle(HttpServerRequest request) {
        handle(request, PageViewer.readOnly());
    }

    /**
     * Reads a request and answers it. If an asynchronous step comes first, pause the request before that step, as the
     * authentication handlers of Vert.x Web do. This call resumes it.
     *
     * @param request the request, with its body unread
     * @param viewer the caller's permissions
     */
    public void handle(HttpServerRequest request, PageViewer viewer) {
        handle(request, viewer, null);
    }

    /**
     * Answers a request whose body another handler may have read. In Vert.x Web, pass {@code route.body().buffer()},
     * which is right with and without a {@code BodyHandler}.
     *
     * @param request the request
     * @param viewer the caller's permissions
     * @param body the request's body, or null if it is unread
     */
    public void handle(HttpServerRequest request, PageViewer viewer, @Nullable Buffer body) {
        Objects.requireNonNull(request, "request");
        Objects.requireNonNull(viewer, "viewer");
        new PageExchange(vertx.getOrCreateContext(), page, request, request.response(), viewer).start(body);
    }
}
