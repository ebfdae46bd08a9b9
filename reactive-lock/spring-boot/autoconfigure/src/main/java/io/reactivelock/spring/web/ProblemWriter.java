package io.reactivelock.spring.web;

import io.reactivelock.shared.internal.framework.LockProblem;
import java.net.URI;
import java.util.List;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.codec.HttpMessageWriter;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.web.reactive.function.server.ServerResponse;
import org.springframework.web.reactive.result.view.ViewResolver;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebExceptionHandler;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Handler that answers lock and guard exceptions with RFC 9457 problem details. It runs after the exception handlers of
 * controllers and controller advice, and before Spring Boot's error page.
 */
record ProblemWriter(LockWebProperties properties, ServerCodecConfigurer codecs)
        implements WebExceptionHandler, Ordered {
    private static final Logger LOG = Loggers.getLogger(ProblemWriter.class);

    /**
     * Spring Boot's error page has order -1, and applications replace it at -2. If the orders are equal, the
     * application's bean comes first.
     */
    private static final int BEFORE_THE_ERROR_PAGE = -2;

    @Override
    public int getOrder() {
        return BEFORE_THE_ERROR_PAGE;
    }

    @Override
    public Mono<Void> handle(ServerWebExchange exchange, Throwable failure) {
        LockProblem problem = ProblemDetails.find(failure);
        if (problem == null || exchange.getResponse().isCommitted()) {
            return Mono.error(failure);
        }
        URI instance = URI.create(exchange.getRequest().getPath().value());
        problem.log(LOG, exchange.getLogPrefix(), instance, failure);
        return ServerResponse.status(problem.status())
                .contentType(MediaType.APPLICATION_PROBLEM_JSON)
                .headers(headers -> {
                    if (problem.isRepeatable()) {
                        headers.set(HttpHeaders.RETRY_AFTER, String.valueOf(properties.retryAfterSeconds()));
                    }
                })
                .bodyValue(ProblemDetails.of(problem, instance))
                .flatMap(response -> response.writeTo(exchange, new WriterContext(codecs.getWriters())));
    }

    private record WriterContext(List<HttpMessageWriter<?>> messageWriters) implements ServerResponse.Context {
        @Override
        public List<ViewResolver> viewResolvers() {
            return List.of();
        }
    }
}
