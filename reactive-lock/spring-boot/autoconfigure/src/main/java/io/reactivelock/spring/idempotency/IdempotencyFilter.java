package io.reactivelock.spring.idempotency;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.Ordered;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.PathContainer;
import org.springframework.util.ClassUtils;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.result.method.annotation.RequestMappingHandlerMapping;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;
import org.springframework.web.util.pattern.PatternParseException;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Filter that selects the idempotent requests. It is the last filter, so a replay passes the same authentication as a
 * first request. Without paths and annotations, it passes every request on and needs no database.
 */
final class IdempotencyFilter implements WebFilter, Ordered, SmartInitializingSingleton, SmartLifecycle {
    private static final String PATHS = "reactive-lock.idempotency.paths";

    /** The optional classes that {@link IdempotentRequestProcessor} needs, with their artifacts. */
    static final Map<String, String> REQUIRED_CLASSES = Map.of(
            "io.reactivelock.idempotency.IdempotencyOptions", "io.reactivelock:fencing-guard-idempotency",
            "io.reactivelock.fencing.r2dbc.tools.Once", "io.reactivelock:fencing-guard",
            "org.springframework.r2dbc.connection.ConnectionHolder", "spring-boot-starter-data-r2dbc");

    private final ApplicationContext beans;
    private final IdempotencyProperties properties;
    private volatile @Nullable Selection selection;
    private volatile Disposable sweep = Disposables.disposed();

    /** @param annotated the paths of annotated handlers; other handlers can share them */
    private record Selection(
            List<PathPattern> paths,
            List<PathPattern> annotated,
            List<HandlerMapping> mappings,
            IdempotentRequestProcessor processor) {}

    IdempotencyFilter(ApplicationContext beans, IdempotencyProperties properties) {
        this.beans = beans;
        this.properties = properties;
    }

    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (!properties.enabled()) {
            return;
        }
        List<PathPattern> paths = properties.paths().stream().map(this::pattern).toList();
        List<PathPattern> annotated = IdempotentHandlers.paths(beans, properties.methods());
        if (paths.isEmpty() && annotated.isEmpty()) {
            return;
        }
        REQUIRED_CLASSES.forEach((type, artifact) -> {
            if (!ClassUtils.isPresent(type, beans.getClassLoader())) {
                throw new IllegalStateException("idempotent requests need the dependency " + artifact);
            }
        });
        List<String> unmatched = Routes.withoutRoute(beans, paths);
        if (!unmatched.isEmpty()) {
            throw new InvalidConfigurationPropertyValueException(
                    PATHS,
                    String.join(",", unmatched),
                    "The pattern matches no route, so it protects nothing. Correct or remove it. Patterns omit"
                            + " spring.webflux.base-path.");
        }
        List<HandlerMapping> mappings =
                beans.getBeanProvider(HandlerMapping.class).orderedStream().toList();
        selection = new Selection(paths, annotated, mappings, new IdempotentRequestProcessor(beans, properties));
    }

    /** Parses with the settings of the controllers, so that no spelling of a path avoids the filter. */
    private PathPattern pattern(String path) {
        if (!path.startsWith("/")) {
            throw new InvalidConfigurationPropertyValueException(PATHS, path, "A pattern must start with '/'.");
        }
        PathPatternParser parser = beans.getBeanProvider(RequestMappingHandlerMapping.class).stream()
                .map(RequestMappingHandlerMapping::getPathPatternParser)
                .findFirst()
                .orElse(PathPatternParser.defaultInstance);
        try {
            return parser.parse(path);
        } catch (PatternParseException e) {
            throw new InvalidConfigurationPropertyValueException(PATHS, path, e.getMessage() + ".");
        }
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        Selection selected = selection;
        if (selected == null
                || !properties
                        .methods()
                        .contains(exchange.getRequest().getMethod().name())) {
            return chain.filter(exchange);
        }
        boolean isListed = matches(selected.paths(), exchange);
        if (!isListed && !matches(selected.annotated(), exchange)) {
            return chain.filter(exchange);
        }
        return isAnnotated(selected.mappings(), exchange).flatMap(isAnnotated -> {
            boolean isRejected =
                    HttpStatus.FORBIDDEN.equals(exchange.getResponse().getStatusCode()); // by CORS
            return (isListed || isAnnotated) && !isRejected
                    ? selected.processor().handle(exchange, chain)
                    : chain.filter(exchange);
        });
    }

    private static boolean matches(List<PathPattern> patterns, ServerWebExchange exchange) {
        PathContainer path = exchange.getRequest().getPath().pathWithinApplication();
        return patterns.stream().anyMatch(pattern -> pattern.matches(path));
    }

    /**
     * Finds the handler as the dispatcher will. The search also sets the CORS headers, which replays and problems need.
     * The dispatcher repeats it with the original attributes, and reports a request that fits no handler.
     */
    private static Mono<Boolean> isAnnotated(List<HandlerMapping> mappings, ServerWebExchange exchange) {
        Map<String, Object> attributes = Map.copyOf(exchange.getAttributes());
        return Flux.fromIterable(mappings)
                .concatMap(mapping -> mapping.getHandler(exchange))
                .next()
                .map(IdempotentHandlers::isIdempotent)
                .onErrorStop() // disables a subscriber's onErrorContinue (G11)
                .onErrorComplete(ResponseStatusException.class)
                .defaultIfEmpty(false)
                .doOnNext(found -> {
                    exchange.getAttributes().keySet().retainAll(attributes.keySet());
                    exchange.getAttributes().putAll(attributes);
                });
    }

    @Override
    public void start() {
        Selection selected = selection;
        if (selected != null) {
            sweep = selected.processor().sweep().subscribe();
        }
    }

    @Override
    public void stop() {
        sweep.dispose();
    }

    @Override
    public boolean isRunning() {
        return !sweep.isDisposed();
    }
}
