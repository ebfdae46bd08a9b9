package io.reactivelock.chaos;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/**
 * The bean that takes a lock inside a running transaction. It inserts an order, calls the {@link LockedService}, and
 * inserts a receipt. It chooses READ COMMITTED, as the manual advises for MySQL. (A23, E25)
 */
class TransactionalCaller {
    private final LockedService service;
    private final Statements r2dbc;
    private final Statements jdbc;

    TransactionalCaller(LockedService service, DatabaseClient client, JdbcTemplate template) {
        this.service = service;
        this.r2dbc = new LockedService.OnR2dbc(client);
        this.jdbc = new LockedService.OnJdbc(template);
    }

    @Transactional(transactionManager = SpringApp.R2DBC_TRANSACTIONS, isolation = Isolation.READ_COMMITTED)
    public Mono<Long> overR2dbc(String resource, FormCall call) {
        return call.step(r2dbc, Table.ORDER)
                .then(service.r2dbcTransaction(resource, call))
                .delayUntil(_ -> call.step(r2dbc, Table.RECEIPT));
    }

    @Transactional(transactionManager = SpringApp.JDBC_TRANSACTIONS, isolation = Isolation.READ_COMMITTED)
    public Long overJdbc(String resource, FormCall call) {
        call.step(jdbc, Table.ORDER).block();
        Long rows = service.jdbcTransaction(resource, call);
        call.step(jdbc, Table.RECEIPT).block();
        return rows;
    }
}
