package io.reactivelock.spring.actuate;

import io.reactivelock.operate.page.PageReply;
import io.reactivelock.operate.page.PageRequest;
import io.reactivelock.spring.actuate.LocksPage.Csrf;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.http.HttpHeaders;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.web.filter.ServerHttpObservationFilter;
import org.springframework.web.servlet.function.HandlerFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerRequest;
import org.springframework.web.servlet.function.ServerResponse;
import org.springframework.web.servlet.handler.AbstractHandlerMapping;
import reactor.core.publisher.Mono;

/** The web page on Spring MVC. */
final class ServletPageMapping extends AbstractHandlerMapping {
    /** Each request to the store has a timeout of its own. */
    private static final Duration NO_TIMEOUT = Duration.ZERO;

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
        if (!served) {
            return null;
        }
        ServerHttpObservationFilter.findObservationContext(request)
                .ifPresent(observation -> observation.setPathPattern(path));
        request.setAttribute(RouterFunctions.REQUEST_ATTRIBUTE, ServerRequest.create(request, List.of()));
        return (HandlerFunction<ServerResponse>) call -> handle(call.servletRequest());
    }

    private static String accept(HttpServletRequest request) {
        return String.join(",", Collections.list(request.getHeaders(HttpHeaders.ACCEPT)));
    }

    private ServerResponse handle(HttpServletRequest request) throws IOException {
        byte[] body = request.getInputStream().readNBytes(PageRequest.MAX_BODY_BYTES + 1);
        if (body.length > PageRequest.MAX_BODY_BYTES) {
            return ServerResponse.status(HttpServletResponse.SC_REQUEST_ENTITY_TOO_LARGE)
                    .build();
        }
        Mono<PageReply> reply = page.respond(
                new PageRequest(
                        request.getMethod(),
                        request.getQueryString(),
                        request::getHeader,
                        new String(body, StandardCharsets.UTF_8)),
                new Caller(request),
                csrf(request));
        return ServerResponse.async(reply.map(ServletPageMapping::responseOf), NO_TIMEOUT);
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

    private static ServerResponse responseOf(PageReply reply) {
        return ServerResponse.status(reply.status()).build((_, response) -> {
            reply.headers().forEach(response::setHeader);
            response.getOutputStream().write(reply.body().getBytes(StandardCharsets.UTF_8));
            return null; // no view
        });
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
