package io.reactivelock.spring.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import reactor.core.publisher.Mono;

/** Runs with the production privileges on a temporary Redis and PostgreSQL, where the guard checks each write. */
@ActiveProfiles("production")
@Tag("full") // -DexcludedGroups=full leaves out the tests that start servers
class ProductionProfileTest extends ProfileContract {
    @Autowired
    private DatabaseClient database;

    @Autowired
    private LockClient locks;

    @Autowired
    private R2dbcFencingGuard guard;

    /** The servers stop with the JVM. */
    @DynamicPropertySource
    static void servers(DynamicPropertyRegistry registry) throws IOException {
        PostgresServer postgres = PostgresServer.start();
        ProductionDatabase.install(postgres);
        registry.add("REDIS_URL", RedisServer.start()::uri);
        registry.add(
                "DB_URL",
                () -> "r2dbc:postgresql://" + postgres.host() + ":" + postgres.port() + "/" + postgres.database());
        registry.add("DB_PASSWORD", () -> ProductionDatabase.PASSWORD);
    }

    @Test
    void theEnforcedTableAcceptsAFixtureOnlyUnderItsLock() {
        assertThatThrownBy(insert("pear")::block).hasStackTraceContaining("did not pass the guard");

        assertThat(guard.withLock(locks, LockRequest.of("item:pear"), lease -> insert("pear"))
                        .block())
                .isOne();
    }

    @Test
    void rejectsTheWriteOfAStaleHolder() {
        Mono<Long> write = guard.withLock(
                locks,
                LockRequest.of("item:plum"),
                lease -> guard.fenceOff(lease.name(), lease.token().value()).then(insert("plum")));

        assertThatThrownBy(write::block).isInstanceOf(StaleTokenException.class);
    }

    private Mono<Long> insert(String sku) {
        return database.sql("INSERT INTO product VALUES (:sku, 10)")
                .bind("sku", sku)
                .fetch()
                .rowsUpdated();
    }
}
