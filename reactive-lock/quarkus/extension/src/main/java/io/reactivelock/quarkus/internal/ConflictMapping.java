package io.reactivelock.quarkus.internal;

import io.reactivelock.blocking.internal.hibernate.EntityConflictException;
import io.reactivelock.shared.internal.framework.StaleEntityException;
import jakarta.inject.Singleton;
import jakarta.ws.rs.core.Response;
import jakarta.ws.rs.ext.ExceptionMapper;

/** Answers the conflict of an entity. Its mapper is no {@code @Provider}, which Quarkus would also load without JPA. */
@Singleton
class ConflictMapping implements ProblemMapper.Source {
    @Override
    public Object mapper(ProblemMapper problems) {
        return new Mapper(problems);
    }

    public record Mapper(ProblemMapper problems) implements ExceptionMapper<EntityConflictException> {
        @Override
        public Response toResponse(EntityConflictException failure) {
            return problems.respond(StaleEntityException.PROBLEM, failure);
        }
    }
}
