package io.reactivelock.spring.web;

import io.reactivelock.fencing.FencingException;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataAccessException;

/** The mappings for the exceptions whose classes the application has. */
@Configuration(proxyBeanMethods = false)
final class ProblemFamilies {
    @Bean
    LockProblem.Family acquireProblems() {
        return LockProblem::ofLock;
    }

    @Bean
    @ConditionalOnClass(FencingException.class)
    LockProblem.Family guardProblems() {
        return LockProblem::ofGuard;
    }

    @Bean
    @ConditionalOnClass(DataAccessException.class)
    LockProblem.Family unfencedProblems() {
        return LockProblem::ofUnfencedWrite;
    }
}
