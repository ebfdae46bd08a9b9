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
import org.springframework.web.servlet.function.ServerResponse;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Resolver that answers lock and guard exceptions in Spring MVC with RFC 9457 problem details. */
final class ProblemResolver implements HandlerExceptionResolver, Ordered {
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
