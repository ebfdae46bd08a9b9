package io.reactivelock.spring.web;

import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;
import org.springframework.web.servlet.function.ServerResponse;
import org.springframework.web.servlet.mvc.support.DefaultHandlerExceptionResolver;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Resolver that answers lock and guard exceptions in Spring MVC with RFC 9457 problem details. */
final class ProblemResolver implements HandlerExceptionResolver, Ordered, WebMvcConfigurer {
    private static final Logger LOG = Loggers.getLogger(ProblemResolver.class);

    /** The resolver for the application's exception handlers has order 0. */
    private static final int AFTER_EXCEPTION_HANDLERS = 1;

    private final List<LockProblem.Family> problems;
    private final LockWebProperties properties;
    private final ServerResponse.Context converters;

    ProblemResolver(
            List<LockProblem.Family> problems, LockWebProperties properties, ServerResponse.Context converters) {
        this.problems = problems;
        this.properties = properties;
        this.converters = converters;
    }

    @Override
    public int getOrder() {
        return AFTER_EXCEPTION_HANDLERS;
    }

    /**
     * Inserts this resolver between the application's exception handlers and Spring's default resolver. That resolver
     * takes any {@code EOFException} or "broken pipe" among the causes for a disconnected HTTP client, and leaves the
     * status at 200, even if the broken connection led to the lock store or the database.
     */
    @Override
    public void extendHandlerExceptionResolvers(List<HandlerExceptionResolver> resolvers) {
        for (int i = 0; i < resolvers.size(); i++) {
            if (resolvers.get(i) instanceof DefaultHandlerExceptionResolver) {
                resolvers.add(i, this);
                return;
            }
        }
    }

    @Override
    public @Nullable ModelAndView resolveException(
            HttpServletRequest request, HttpServletResponse response, @Nullable Object handler, Exception failure) {
        LockProblem problem = LockProblem.find(problems, failure);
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
            reply.body(problem.detail(instance)).writeTo(request, response, converters);
            return new ModelAndView();
        } catch (IOException | ServletException e) {
            failure.addSuppressed(e);
            return null;
        }
    }
}
