package io.reactivelock.generated.conformance;

import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.GuardContract;
import io.reactivelock.conformance.On;
import io.reactivelock.conformance.Server;
import io.reactivelock.conformance.Subject;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

class MutinyConformanceTest {
    @ParameterizedClass
    @EnumSource(names = {"MUTINY", "MUTINY_WITH_LOCK"})
    abstract static class Runner extends GuardContract {
        @Override
        protected Subject open(Environment environment) {
            return new MutinySubject(environment, entryPoint() == EntryPoint.MUTINY);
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
