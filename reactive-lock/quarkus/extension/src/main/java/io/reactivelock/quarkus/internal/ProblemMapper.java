package io.reactivelock.quarkus.internal;

import io.reactivelock.LockException;
import io.reactivelock.blocking.internal.hibernate.EntityConflictException;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.internal.http.GuardProblems;
import io.reactivelock.shared.internal.framework.InvalidKeyException;
import io.reactivelock.shared.internal.framework.LockProblem;
import io.reactivelock.shared.internal.framework.StaleEntityException;
import jakarta.annotation.Priority;
import jakarta.inject.Inject;
import jakarta.ws.rs.Priorities;
import jakarta.ws.rs.core.Context;
import jakarta.ws.rs.core.FeatureContext;
import jakarta.ws.rs.core.HttpHeaders;
import jakarta.ws.rs.core.Response;
import jakarta.ws.rs.core.UriInfo;
import jakarta.ws.rs.ext.ExceptionMapper;
import jakarta.ws.rs.ext.Provider;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Answers with the same RFC 9457 problem details as in Spring. An application's mapper for the same type precedes it.
 */
public abstract class ProblemMapper {
    private static final Logger LOG = Loggers.getLogger(ProblemMapper.class);

    /** The values are constants and an encoded path, so none needs escaping. */
    private static final String BODY =
            "{\"type\":\"%s\",\"title\":\"%s\",\"status\":%s,\"detail\":\"%s\",\"instance\":\"%s\"}";

    @Inject
    Settings settings;

    @Context
    @SuppressWarnings("NullAway.Init")
    UriInfo request;

    @Provider
    @Priority(Priorities.USER + 1)
    public static class ForLocks extends ProblemMapper implements ExceptionMapper<LockException> {
        @Override
        public Response toResponse(LockException failure) {
            return respond(LockProblem.ofLock(failure), failure);
        }
    }

    @Provider
    @Priority(Priorities.USER + 1)
    public static class ForGuards extends ProblemMapper implements ExceptionMapper<FencingException> {
        @Override
        public Response toResponse(FencingException failure) {
            return respond(GuardProblems.of(failure), failure);
        }
    }

    @Provider
    @Priority(Priorities.USER + 1)
    public static class ForKeys extends ProblemMapper implements ExceptionMapper<InvalidKeyException> {
        @Override
        public Response toResponse(InvalidKeyException failure) {
            return respond(LockProblem.ofLock(failure), failure);
        }
    }

    /** It is no {@code @Provider}, which Quarkus would also load without JPA. */
    public record ForEntities(ProblemMapper problems) implements ExceptionMapper<EntityConflictException> {
        @Override
        public Response toResponse(EntityConflictException failure) {
            return problems.respond(StaleEntityException.PROBLEM, failure);
        }
    }

    @Provider
    public static class ForOptionalLibraries extends ProblemMapper implements jakarta.ws.rs.core.Feature {
        private static final boolean HAS_ORM = Feature.present().contains(Feature.HIBERNATE_ORM);

        @Override
        public boolean configure(FeatureContext context) {
            if (HAS_ORM) {
                context.register(new ForEntities(this));
            }
            return true;
        }
    }

    Response respond(@Nullable LockProblem problem, RuntimeException failure) {
        if (problem == null) {
            throw failure;
        }
        URI instance = URI.create(request.getRequestUri().getRawPath());
        problem.log(LOG, "", instance, failure);
        Response.Status status = Response.Status.fromStatusCode(problem.status());
        Response.ResponseBuilder response = Response.status(status)
                .type("application/problem+json")
                .entity(BODY.formatted(
                        problem.typeUri(), status.getReasonPhrase(), problem.status(), problem.detail(), instance));
        if (problem.isRepeatable()) {
            response.header(HttpHeaders.RETRY_AFTER, LockProblem.retryAfterSeconds(settings.retryAfter));
        }
        return response.build();
    }
}
