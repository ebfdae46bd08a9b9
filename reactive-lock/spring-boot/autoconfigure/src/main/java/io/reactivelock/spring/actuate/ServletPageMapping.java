package io.reactivelock.spring.actuate;

import io.reactivelock.operate.page.PageReply;
import io.reactivelock.operate.page.PageRequest;
import io.reactivelock.spring.actuate.LocksPage.Csrf;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Collections;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.http.HttpHeaders;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.web.HttpRequestHandler;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.context.request.async.WebAsyncManager;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.filter.ServerHttpObservationFilter;
import org.springframework.web.servlet.handler.AbstractHandlerMapping;
import reactor.core.publisher.Mono;

/** The web page on Spring MVC. A write to a slow browser would block a thread, so the page polls for its updates. */
final class ServletPageMapping extends AbstractHandlerMapping {
    /** Each request to the store has a timeout of its own. */
    private static final long NO_TIMEOUT = 0;

    private static final String CSRF_ATTRIBUTE = "org.springframework.security.web.csrf.CsrfToken";

    private final LocksPage page;
    private final @Nullable String path;

    /** @param path null if a filter hides the endpoint */
    ServletPageMapping(LocksPage page, @Nullable String path) {
        this.page = page;
        this.path = path;
        setOrder(LocksPage.MAPPING_ORDER);
    }

    @Override
    protected @Nullable Object getHandlerInternal(HttpServletRequest request) {
        boolean served = initLookupPath(request).equals(path)
                && page.serves(request.getMethod(), request.getQueryString(), accept(request));
        return served ? (HttpRequestHandler) this::handle : null;
    }

    private static String accept(HttpServletRequest request) {
        return String.join(",", Collections.list(request.getHeaders(HttpHeaders.ACCEPT)));
    }

    /** Runs twice for a request: to start the work, and to write its reply. */
    private void handle(HttpServletRequest request, HttpServletResponse response) throws IOException, ServletException {
        ServerHttpObservationFilter.findObservationContext(request)
                .ifPresent(observation -> observation.setPathPattern(path));
        WebAsyncManager async = WebAsyncUtils.getAsyncManager(request);
        if (async.hasConcurrentResult()) {
            Object result = async.getConcurrentResult();
            async.clearConcurrentResult();
            write(result, response);
        } else if (LocksPage.asksForUpdates(accept(request))) {
            response.setStatus(HttpServletResponse.SC_NO_CONTENT); // tells the browser not to connect again
        } else {
            start(request, response, async);
        }
    }

    private void start(HttpServletRequest request, HttpServletResponse response, WebAsyncManager async)
            throws IOException, ServletException {
        byte[] body = request.getInputStream().readNBytes(PageRequest.MAX_BODY_BYTES + 1);
        if (body.length > PageRequest.MAX_BODY_BYTES) {
            response.sendError(HttpServletResponse.SC_REQUEST_ENTITY_TOO_LARGE);
            return;
        }
        Mono<PageReply> reply = page.respond(
                new PageRequest(
                        request.getMethod(),
                        request.getQueryString(),
                        request::getHeader,
                        new String(body, StandardCharsets.UTF_8)),
                new Caller(request),
                csrf(request));
        DeferredResult<PageReply> result = new DeferredResult<>(NO_TIMEOUT);
        async.setAsyncWebRequest(WebAsyncUtils.createAsyncWebRequest(request, response));
        try {
            async.startDeferredResultProcessing(result);
        } catch (Exception e) {
            throw new ServletException("the page's request cannot be handled asynchronously", e);
        }
        reply.subscribe(result::setResult, result::setErrorResult);
    }

    /** The attribute exists only with Spring Security, so the cast loads no missing class. */
    private static @Nullable Csrf csrf(HttpServletRequest request) {
        Object attribute = request.getAttribute(CSRF_ATTRIBUTE);
        if (attribute == null) {
            return null;
        }
        CsrfToken token = (CsrfToken) attribute;
        return new Csrf(token.getHeaderName(), token.getToken());
    }

    private static void write(@Nullable Object result, HttpServletResponse response)
            throws IOException, ServletException {
        if (!(result instanceof PageReply reply)) {
            throw new ServletException("the page's request failed", (Throwable) result);
        }
        response.setStatus(reply.status());
        reply.headers().forEach(response::setHeader);
        response.getOutputStream().write(reply.body().getBytes(StandardCharsets.UTF_8));
    }

    private record Caller(HttpServletRequest request) implements SecurityContext {
        @Override
        public @Nullable Principal getPrincipal() {
            return request.getUserPrincipal();
        }

        @Override
        public boolean isUserInRole(String role) {
            return request.isUserInRole(role);
        }
    }
}
