package io.reactivelock.chaos;

import io.reactivelock.spring.Locked;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/** The bean with the annotated forms. The starter has fenced the pools of both its clients. */
class LockedService {
    private static final String NAME = "#{#p0}";

    private final Statements r2dbc;
    private final Statements jdbc;

    LockedService(DatabaseClient client, JdbcTemplate template) {
        this.r2dbc = new OnR2dbc(client);
        this.jdbc = new OnJdbc(template);
    }

    @Locked(NAME)
    @Transactional(SpringApp.R2DBC_TRANSACTIONS)
    public Mono<Long> r2dbcTransaction(String resource, FormCall call) {
        return call.work(r2dbc);
    }

    @Locked(NAME)
    public Mono<Long> r2dbcAutoCommit(String resource, FormCall call) {
        return call.work(r2dbc);
    }

    @Locked(NAME)
    @Transactional(SpringApp.JDBC_TRANSACTIONS)
    public Long jdbcTransaction(String resource, FormCall call) {
        return workOnThisThread(call);
    }

    @Locked(NAME)
    public Long jdbcAutoCommit(String resource, FormCall call) {
        return workOnThisThread(call);
    }

    @Locked(name = NAME, period = "#{#p1}", attempts = Job.ATTEMPTS)
    public Mono<Long> job(String resource, Instant period, FormCall call) {
        call.recordRun(period);
        return call.work(r2dbc);
    }

    /** The pause ends on another thread, which has neither the lease nor the transaction. */
    private Long workOnThisThread(FormCall call) {
        List<Long> read = Objects.requireNonNull(call.readAndPause(jdbc).block());
        return Objects.requireNonNull(call.write(jdbc, read).block());
    }

    record OnR2dbc(DatabaseClient client) implements Statements {
        @Override
        public Mono<Long> execute(String sql, List<Object> parameters) {
            return client.inConnection(connection -> new R2dbcStatements(connection).execute(sql, parameters));
        }

        @Override
        public Mono<Long> number(String sql, String resource) {
            return client.inConnection(connection -> new R2dbcStatements(connection).number(sql, resource));
        }
    }

    /** Runs each statement on the subscriber's thread. */
    record OnJdbc(JdbcTemplate template) implements Statements {
        @Override
        public Mono<Long> execute(String sql, List<Object> parameters) {
            return Mono.fromCallable(() -> (long) template.update(ChaosSql.positional(sql), parameters.toArray()));
        }

        @Override
        public Mono<Long> number(String sql, String resource) {
            return Mono.fromCallable(() -> template.queryForObject(ChaosSql.positional(sql), Long.class, resource));
        }
    }
}
