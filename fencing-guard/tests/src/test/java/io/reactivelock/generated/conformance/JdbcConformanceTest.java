package io.reactivelock.generated.conformance;

import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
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

class JdbcConformanceTest {
    @ParameterizedClass
    @EnumSource(names = {"JDBC", "JDBC_WITH_GUARD"})
    abstract static class Runner extends WriteContract {
        @Override
        protected Subject open(Environment environment) {
            return new JdbcSubject(environment, entryPoint() == EntryPoint.JDBC_WITH_GUARD);
        }
    }

    @Nested
    @On(Server.POSTGRESQL)
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("delayed")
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
