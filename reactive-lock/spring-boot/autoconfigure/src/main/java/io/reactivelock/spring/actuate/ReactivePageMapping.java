package io.reactivelock.spring.actuate;

import io.reactivelock.operate.page.PageReply;
import io.reactivelock.operate.page.PageRequest;
import io.reactivelock.spring.actuate.LocksPage.Csrf;
import io.reactivelock.spring.internal.Headers;
import io.reactivelock.spring.internal.OptionalClasses;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.core.Ordered;
import org.springframework.core.ResolvableType;
import org.springframework.core.codec.ByteArrayDecoder;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferLimitException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.observation.ServerRequestObservationContext;
import org.springframework.security.core.Authentication;
import org.springframework.security.web.server.csrf.CsrfToken;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebHandler;
import reactor.core.publisher.Mono;

/**
 * The web page on WebFlux.
 *
 * @param path null if a filter hides the endpoint
 */
record ReactivePageMapping(LocksPage page, @Nullable String path) implements HandlerMapping, Ordered {
    private static final boolean HAS_SECURITY =
            OptionalClasses.has("org.springframework.security.web.server.csrf.CsrfToken");

    @Override
    public int getOrder() {
        return LocksPage.MAPPING_ORDER;
    }

    @Override
    public Mono<Object> getHandler(ServerWebExchange exchange) {
        ServerHttpRequest request = exchange.getRequest();
        boolean served = request.getPath().pathWithinApplication().value().equals(path)
                && page.serves(
                        request.getMethod().name(),
                        request.getURI().getRawQuery(),
                        String.join(",", Headers.values(request.getHeaders(), HttpHeaders.ACCEPT)));
        return served ? Mono.just((WebHandler) this::handle) : Mono.empty();
    }

    private Mono<Void> handle(ServerWebExchange exchange) {
        ServerRequestObservationContext.findCurrent(exchange.getAttributes())
                .ifPresent(observation -> observation.setPathPattern(path));
        Mono<SecurityContext> caller =
                exchange.getPrincipal().<SecurityContext>map(Caller::new).defaultIfEmpty(SecurityContext.NONE);
        Mono<Optional<Csrf>> csrf = (HAS_SECURITY ? Security.csrf(exchange) : Mono.<Csrf>empty()).singleOptional();
        return Mono.zip(read(exchange.getRequest()), caller, csrf)
                .flatMap(call ->
                        page.respond(call.getT1(), call.getT2(), call.getT3().orElse(null)))
                .flatMap(reply -> write(reply, exchange.getResponse()));
    }

    private static Mono<PageRequest> read(ServerHttpRequest request) {
        ByteArrayDecoder decoder = new ByteArrayDecoder();
        decoder.setMaxInMemorySize(PageRequest.MAX_BODY_BYTES);
        return decoder.decodeToMono(request.getBody(), ResolvableType.forClass(byte[].class), null, null)
                .onErrorMap(
                        DataBufferLimitException.class,
                        tooLong -> new ResponseStatusException(HttpStatusCode.valueOf(413), tooLong.getMessage()))
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                .defaultIfEmpty("")
                .map(body -> new PageRequest(
                        request.getMethod().name(),
                        request.getURI().getRawQuery(),
                        request.getHeaders()::getFirst,
                        body));
    }

    private static Mono<Void> write(PageReply reply, ServerHttpResponse response) {
        response.setRawStatusCode(reply.status());
        reply.headers().forEach(response.getHeaders()::set);
        return response.writeWith(buffer(reply.body(), response));
    }

    private static Mono<DataBuffer> buffer(String text, ServerHttpResponse response) {
        return Mono.fromSupplier(() -> response.bufferFactory().wrap(text.getBytes(StandardCharsets.UTF_8)));
    }

    private record Caller(Principal principal) implements SecurityContext {
        @Override
        public Principal getPrincipal() {
            return principal;
        }

        @Override
        public boolean isUserInRole(String role) {
            return HAS_SECURITY && Security.hasRole(principal, role);
        }
    }

    /** Loaded only with Spring Security. */
    private static final class Security {
        private static final String ROLE_PREFIX = "ROLE_";

        private Security() {}

        static Mono<Csrf> csrf(ServerWebExchange exchange) {
            return exchange.getAttributeOrDefault(CsrfToken.class.getName(), Mono.<CsrfToken>empty())
                    .map(token -> new Csrf(token.getHeaderName(), token.getToken()));
        }

        /** Checks the role in the same way as Actuator's own operations. */
        static boolean hasRole(Principal principal, String role) {
            String authority = role.startsWith(ROLE_PREFIX) ? role : ROLE_PREFIX + role;
            return principal instanceof Authentication user
                    && user.isAuthenticated()
                    && user.getAuthorities().stream().anyMatch(granted -> authority.equals(granted.getAuthority()));
        }
    }
}
