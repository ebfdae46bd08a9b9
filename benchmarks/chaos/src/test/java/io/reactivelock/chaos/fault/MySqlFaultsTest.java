package io.reactivelock.chaos.fault;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@Tag("nightly")
class MySqlFaultsTest {
    private static final MaximalRandom LONGEST = new MaximalRandom(true);
    private static final int SUCCESS = -2;
    private static final int READ_ONLY = 1290;
    private static final int INTERRUPTED = 1317;
    private static final String WRITE = "UPDATE fencing_guard SET token = token + 1";

    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.ofOnesOwn();

    @AutoClose
    private static MySqlData server;

    private Connection connection;

    @BeforeAll
    static void start() {
        server = new MySqlData(MySqlFlavour.byDefault());
    }

    @BeforeEach
    void connect() {
        connection = get(Mono.from(ConnectionFactories.get(server.url(0)).create()));
        assertThat(get(errorOf("CREATE TABLE IF NOT EXISTS fencing_guard SELECT 1 AS token")))
                .isEqualTo(SUCCESS);
    }

    @AfterEach
    void disconnect() {
        Mono.from(connection.close()).block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mysql kill -9", "mysql KILL CONNECTION"})
    void endsSessions(String kind) {
        inject(kind).block(PATIENCE);

        assertThat(get(errorOf("SELECT 1"))).isNotEqualTo(SUCCESS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mysql SIGSTOP", "mysql connection-pool starvation"})
    void keepsWritesWaiting(String kind) {
        assertThat(TestServers.longestCallDuring(inject(kind), errorOf(WRITE))).isGreaterThan(Duration.ofMillis(500));
    }

    @Test
    void refusesWritesForAWhile() {
        TestServers.await(Flux.defer(() -> {
                    Mono<Void> healed = inject("mysql read_only").cache();
                    return errorOf(WRITE).repeat().takeUntilOther(healed).mergeWith(healed.cast(Integer.class));
                })
                .collectList()
                .map(errors -> errors.contains(READ_ONLY)));

        assertThat(get(errorOf(WRITE))).isEqualTo(SUCCESS);
    }

    @Test
    void interruptsStatements() {
        Mono<Integer> error =
                errorOf("UPDATE fencing_guard SET token = SLEEP(100)").cache();
        error.subscribe();
        TestServers.await(inject("mysql KILL QUERY").thenReturn(true).onErrorReturn(NotInjectedException.class, false));

        assertThat(get(error)).isEqualTo(INTERRUPTED);
        assertThat(get(errorOf("SELECT 1"))).isEqualTo(SUCCESS);
    }

    private static Mono<Void> inject(String kind) {
        return server.faults().stream()
                .filter(fault -> fault.kind().equals(kind))
                .findAny()
                .orElseThrow()
                .inject(LONGEST);
    }

    /** Reads the reply to its end even after a cancel, because the driver closes the connection otherwise. */
    private Mono<Integer> errorOf(String sql) {
        return Mono.fromFuture(
                () -> Flux.defer(() -> connection.createStatement(sql).execute())
                        .concatMap(result -> result.getRowsUpdated())
                        .then(Mono.just(SUCCESS))
                        .onErrorResume(R2dbcException.class, e -> Mono.just(e.getErrorCode()))
                        .toFuture(),
                true);
    }
}
