package io.reactivelock.spring.web;

import io.reactivelock.shared.internal.framework.LockProblem;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Mapping for one family of exceptions. Each family is a bean, which exists only if its classes do. */
@FunctionalInterface
interface ProblemFamily {
    /** Limits the search, because a chain of causes can have a cycle. */
    int MAX_CAUSES = 32;

    /** Returns the problem, or null if the exception belongs to another family. */
    @Nullable
    LockProblem of(Throwable failure);

    /** Returns an exception and its causes. */
    static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }

    /** Also finds a guard's exception in the {@code SQLException} that frameworks have wrapped again. */
    static @Nullable LockProblem find(List<ProblemFamily> families, Throwable failure) {
        Stream<Throwable> ofJdbc = causes(failure)
                .filter(SQLException.class::isInstance)
                .flatMap(sql -> Stream.ofNullable(sql.getCause()));
        return Stream.concat(Stream.of(failure), ofJdbc)
                .flatMap(cause -> families.stream().flatMap(family -> Stream.ofNullable(family.of(cause))))
                .findFirst()
                .orElse(null);
    }
}
