package io.reactivelock.generated.conformance;

import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.JoiningScenarios;
import io.reactivelock.conformance.On;
import io.reactivelock.conformance.Server;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.WriteContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

class SpringConformanceTest {
    @ParameterizedClass
    @EnumSource(names = {"SPRING_REACTIVE", "SPRING_BLOCKING"})
    abstract static class Runner extends WriteContract implements JoiningScenarios {
        @Override
        protected Subject open(Environment environment) {
            return entryPoint() == EntryPoint.SPRING_REACTIVE
                    ? new SpringReactiveSubject(environment)
                    : new SpringBlockingSubject(environment);
        }
    }

    @Nested
    @On(Server.POSTGRESQL)
    @Execution(ExecutionMode.CONCURRENT)
    class OnPostgres extends Runner {}

    @Nested
    @On(Server.MARIADB)
    @Tag("nightly")
    class OnMariaDb extends Runner {}

    @Nested
    @On(Server.MYSQL)
    @Tag("nightly")
    class OnMySql extends Runner {}
}
