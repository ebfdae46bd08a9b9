package io.reactivelock.spring.web;

import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.internal.http.GuardProblems;
import io.reactivelock.shared.internal.framework.LockProblem;
import io.reactivelock.shared.internal.framework.StaleEntityException;
import io.reactivelock.spring.UnfencedWriteException;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataAccessException;

/** Registers the problem mappings for the exception types that are on the class path. */
@Configuration(proxyBeanMethods = false)
final class ProblemFamilies {
    @Bean
    ProblemFamily reactiveLockAcquireProblems() {
        return LockProblem::ofLock;
    }

    /** Searches the causes, because the framework's own exception wraps the library's. */
    @Bean
    ProblemFamily reactiveLockStaleEntityProblems() {
        return failure -> ProblemFamily.causes(failure).anyMatch(StaleEntityException.class::isInstance)
                ? StaleEntityException.PROBLEM
                : null;
    }

    @Bean
    @ConditionalOnClass(FencingException.class)
    ProblemFamily reactiveLockGuardProblems() {
        return GuardProblems::of;
    }

    @Bean
    @ConditionalOnClass(DataAccessException.class)
    ProblemFamily reactiveLockUnfencedProblems() {
        return failure -> failure instanceof UnfencedWriteException
                ? LockProblem.notRepeatable(
                        HTTP_INTERNAL_ERROR, "unfenced-write", "A write was rejected. " + LockProblem.USELESS)
                : null;
    }
}
