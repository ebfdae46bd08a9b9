package io.reactivelock.spring.web;

import io.reactivelock.shared.internal.framework.LockProblem;
import java.net.URI;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;

/** Converts a problem to the response body for Spring MVC and WebFlux. */
final class ProblemDetails {
    private ProblemDetails() {}

    static ProblemDetail of(LockProblem problem, URI instance) {
        ProblemDetail body =
                ProblemDetail.forStatusAndDetail(HttpStatusCode.valueOf(problem.status()), problem.detail());
        body.setType(problem.typeUri());
        body.setInstance(instance);
        return body;
    }
}
