package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.idempotency.RunningTill.Order;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;
import org.springframework.http.ResponseEntity;
import reactor.core.publisher.Mono;

@DisplayName("Idempotent requests on MySQL or MariaDB")
@Tag("nightly")
class IdempotencyOnMySqlTest implements TransactionContract, HandlerTable {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private static MySqlDatabase database;
    private static RunningTill till;

    @BeforeAll
    static void start() {
        database = MYSQL.server().newDatabase();
        till = new RunningTill(Till.class, database.r2dbcMariadbUrl());
    }

    @AfterAll
    static void stop() {
        if (till != null) {
            till.close();
        }
    }

    @Override
    public RunningTill till() {
        return till;
    }

    @Override
    public String endOfSession() {
        return "KILL CONNECTION_ID()";
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 409})
    @DisplayName("R1: after a deadlock that the handler ignores, no write commits, and only an error is stored")
    void commitsNoWriteAfterAnIgnoredDeadlock(int status) throws SQLException {
        Order order = till.order();
        CompletableFuture<Void> written = new CompletableFuture<>();
        order.handle(exchange -> order.write("a")
                .then(Mono.fromRunnable(() -> written.complete(null)))
                .then(order.write("b").onErrorComplete(DataAccessException.class))
                .then(order.write("c"))
                .thenReturn(ResponseEntity.status(status).body("ignored")));

        try (Connection rival = database.connect();
                Statement sql = rival.createStatement()) {
            rival.setAutoCommit(false);
            for (int i = 0; i < 50; i++) { // the server ends the lighter transaction
                sql.execute("INSERT INTO sale VALUES ('" + order.id + "weight" + i + "')");
            }
            sql.execute("INSERT INTO sale VALUES ('" + order.id + "b')");
            var first = order.start(order.request());
            waitUntil(written::isDone);
            sql.execute("INSERT INTO sale VALUES ('" + order.id + "a')");
            rival.rollback();
            assertThat(first.join().statusCode()).isEqualTo(status == 200 ? 500 : status);
        }

        assertThat(order.rows()).isEmpty();
        assertThat(order.send().statusCode()).isEqualTo(status);
        assertThat(order.runs).hasValue(status == 200 ? 2 : 1);
    }

    @Test
    @DisplayName("R1: DDL is refused, because it would commit the key and the earlier writes")
    void refusesDdl() {
        Order order = till.order();
        order.handle(exchange -> order.write("before")
                .then(till.sql.sql("CREATE TABLE surprise (id int)").then())
                .then(order.write("later"))
                .thenReturn("paid"));

        assertThat(order.send().statusCode()).isEqualTo(500);
        assertThat(order.send().statusCode()).isEqualTo(500);
        assertThat(order.rows()).isEmpty();
        assertThat(order.runs).hasValue(2);
    }
}
