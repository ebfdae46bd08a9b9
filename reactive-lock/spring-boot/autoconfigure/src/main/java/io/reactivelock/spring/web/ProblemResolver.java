package io.reactivelock.spring.web;

import io.reactivelock.shared.internal.framework.LockProblem;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;
import org.springframework.web.servlet.function.ServerResponse;
import org.springframework.web.servlet.mvc.support.DefaultHandlerExceptionResolver;
import org.springframework.web.util.DisconnectedClientHelper;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Resolver that answers lock and guard exceptions in Spring MVC with RFC 9457 problem details. */
record ProblemResolver(LockWebProperties properties, ServerResponse.Context converters)
        implements HandlerExceptionResolver, Ordered, WebMvcConfigurer {
    private static final Logger LOG = Loggers.getLogger(ProblemResolver.class);

    /** The resolver for the application's exception handlers has order 0. */
    private static final int AFTER_EXCEPTION_HANDLERS = 1;

    @Override
    public int getOrder() {
        return AFTER_EXCEPTION_HANDLERS;
    }

    /**
     * Lets lock and guard exceptions bypass Spring's default resolver. That resolver treats any {@code EOFException} or
     * "broken pipe" among the causes as a disconnected HTTP client, and leaves the status at 200, even if the broken
     * connection led to the lock store or the database.
     */
    @Override
    public void extendHandlerExceptionResolvers(List<HandlerExceptionResolver> resolvers) {
        for (int i = 0; i < resolvers.size(); i++) {
            if (resolvers.get(i) instanceof DefaultHandlerExceptionResolver bypassed) {
                resolvers.add(i, bypass(bypassed, resolvers));
                return;
            }
        }
    }

    /** Reads the list on each call, because the application may append its own resolvers later. */
    private HandlerExceptionResolver bypass(HandlerExceptionResolver bypassed, List<HandlerExceptionResolver> all) {
        return (request, response, handler, failure) -> {
            if (!DisconnectedClientHelper.isClientDisconnectedException(failure)
                    || ProblemDetails.find(failure) == null) {
                return null;
            }
            return Stream.concat(
                            all.stream().dropWhile(each -> each != bypassed).skip(1), Stream.of(this))
                    .map(each -> each.resolveException(request, response, handler, failure))
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(null);
        };
    }

    @Override
    public @Nullable ModelAndView resolveException(
            HttpServletRequest request, HttpServletResponse response, @Nullable Object handler, Exception failure) {
        LockProblem problem = ProblemDetails.find(failure);
        if (problem == null || response.isCommitted()) {
            return null;
        }
        URI instance = URI.create(request.getRequestURI());
        problem.log(LOG, "", instance, failure);
        ServerResponse.BodyBuilder reply =
                ServerResponse.status(problem.status()).contentType(MediaType.APPLICATION_PROBLEM_JSON);
        if (problem.isRepeatable()) {
            reply.header(HttpHeaders.RETRY_AFTER, String.valueOf(properties.retryAfterSeconds()));
        }
        try {
            response.resetBuffer();
            reply.body(ProblemDetails.of(problem, instance)).writeTo(request, response, converters);
            return new ModelAndView();
        } catch (IOException | ServletException e) {
            failure.addSuppressed(e);
            return null;
        }
    }
}
