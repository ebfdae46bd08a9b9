package io.reactivelock.generated.conformance;

import io.reactivelock.conformance.EntityScenarios;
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

class SpringJpaConformanceTest {
    abstract static class Runner extends WriteContract implements EntityScenarios, JoiningScenarios {
        @Override
        protected EntryPoint entryPoint() {
            return EntryPoint.SPRING_JPA;
        }

        @Override
        protected Subject open(Environment environment) {
            return new SpringJpaSubject(environment);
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
