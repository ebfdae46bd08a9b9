package io.reactivelock.mysql;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mysql.MySqlFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.testservers.GaleraCluster;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Clients that write to different nodes of one Galera cluster. */
@Tag("nightly")
class MySqlGaleraTest {
    @RegisterExtension
    static final MySqlExtension GALERA = MySqlExtension.ofGalera();

    @Test
    @DisplayName("D1, H18: clients on two nodes exclude each other with rising tokens, although no ring crosses nodes")
    void excludesAcrossNodes() {
        try (GaleraCluster cluster = GaleraCluster.start()) {
            cluster.nodes().forEach(node -> node.root().execute("SET GLOBAL wsrep_sync_wait = 7"));
            try (MySqlFixture fixture = new MySqlFixture(cluster.nodes().get(0))) {
                cluster.awaitReplication();
                List<LockClient> clients = cluster.nodes().stream()
                        .map(node ->
                                LockClient.create(fixture.backendOn(fixture.database.at(node.host(), node.port()))))
                        .toList();
                int[] counter = new int[1];
                List<Long> tokens = new CopyOnWriteArrayList<>();
                LockRequest request = LockRequest.of("a").waitTime(PATIENCE);

                Flux.fromIterable(clients)
                        .flatMap(client -> client.withLock(request, lease -> {
                                    int read = counter[0];
                                    tokens.add(lease.token().value());
                                    return Mono.delay(Duration.ofMillis(2)).doOnNext(tick -> counter[0] = read + 1);
                                })
                                .repeat(39))
                        .blockLast(PATIENCE);

                assertThat(counter[0]).isEqualTo(80);
                assertThat(tokens).isSorted().doesNotHaveDuplicates();
                Flux.fromIterable(clients).flatMap(LockClient::close).blockLast(PATIENCE);
            }
        }
    }

    @Test
    @DisplayName("D1: of two nodes that race for a free lock, only one grants it")
    void grantsAFreeLockOnce() {
        try (GaleraCluster cluster = GaleraCluster.start();
                MySqlFixture fixture = new MySqlFixture(cluster.nodes().get(0))) {
            cluster.awaitReplication();
            List<MySqlLockBackend> backends = cluster.nodes().stream()
                    .map(node -> fixture.backendOn(fixture.database.at(node.host(), node.port())))
                    .toList();

            for (int race = 0; race < 200; race++) {
                String name = "n" + race;
                Flux<AttemptResult> results = Flux.fromIterable(backends)
                        .flatMap(backend -> untilAnswered(backend.tryAcquire(command(name, holder()))));

                assertThat(get(results.ofType(AttemptResult.Granted.class).count()))
                        .isOne();
            }
        }
    }
}
