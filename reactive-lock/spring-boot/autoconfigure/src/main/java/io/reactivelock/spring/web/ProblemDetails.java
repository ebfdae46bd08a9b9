package io.reactivelock.spring.web;

import io.reactivelock.fencing.internal.http.GuardProblems;
import io.reactivelock.shared.internal.framework.LockProblem;
import io.reactivelock.shared.internal.framework.StaleEntityException;
import io.reactivelock.spring.UnfencedWriteException;
import io.reactivelock.spring.internal.OptionalClasses;
import java.net.HttpURLConnection;
import java.net.URI;
import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;

/** Maps the library's exceptions to problem details, for Spring MVC and WebFlux. */
final class ProblemDetails {
    /** Limits the search, because a chain of causes can have a cycle. */
    private static final int MAX_CAUSES = 32;

    private ProblemDetails() {}

    /**
     * Returns null for an exception of another library. Also finds a guard's exception in the {@code SQLException} that
     * frameworks have wrapped again.
     */
    static @Nullable LockProblem find(Throwable failure) {
        Stream<Throwable> ofJdbc = causes(failure)
                .filter(SQLException.class::isInstance)
                .flatMap(sql -> Stream.ofNullable(sql.getCause()));
        return Stream.concat(Stream.of(failure), ofJdbc)
                .flatMap(cause -> Stream.ofNullable(problemOf(cause)))
                .findFirst()
                .orElse(null);
    }

    private static @Nullable LockProblem problemOf(Throwable failure) {
        LockProblem ofLock = LockProblem.ofLock(failure);
        if (ofLock != null) {
            return ofLock;
        }
        if (causes(failure).anyMatch(StaleEntityException.class::isInstance)) { // the framework's exception wraps it
            return StaleEntityException.PROBLEM;
        }
        return OptionalClasses.TRANSACTIONS && failure instanceof UnfencedWriteException
                ? LockProblem.notRepeatable(
                        HttpURLConnection.HTTP_INTERNAL_ERROR,
                        "unfenced-write",
                        "A write was rejected. " + LockProblem.USELESS)
                : GuardProblems.of(failure);
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }

    static ProblemDetail of(LockProblem problem, URI instance) {
        ProblemDetail body =
                ProblemDetail.forStatusAndDetail(HttpStatusCode.valueOf(problem.status()), problem.detail());
        body.setType(problem.typeUri());
        body.setInstance(instance);
        return body;
    }
}
