package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testservers.GaleraCluster;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The guard on two nodes of a cluster. */
@Tag("nightly")
@Tag("undelayed") // only shared servers have a delay
public abstract class GaleraContract extends GuardContract<MySqlGuardDatabase> {
    private static final int WRITES = Boolean.getBoolean("reactivelock.long") ? 2_000 : 300;

    @RegisterExtension
    static final MySqlExtension GALERA = MySqlExtension.ofGalera();

    protected GaleraContract(GuardPair<MySqlGuardDatabase> pair) {
        super(pair);
    }

    @Test
    void everyWriteAlsoWritesItsFenceSoThatAnAdvanceOnAnotherNodeAbortsIt() { // E1, E16
        try (GaleraCluster cluster = GaleraCluster.start()) {
            List<MySqlGuardDatabase> nodes = nodes(cluster);
            nodes.get(0).prepared().execute("INSERT INTO log (resource) VALUES ('" + resource + "')");
            GuardSubject one = opened(nodes.get(0), Map.of());
            GuardSubject two = opened(nodes.get(1), Map.of());
            await(one.advance(resource, first)
                    .then(one.update(resource, first, "UPDATE log SET seq = 1 WHERE resource = $1", resource)));
            assertThat(nodes.get(0).number("SELECT COUNT(NULLIF(check_id, 0)) FROM fencing_guard"))
                    .isOne();
            cluster.awaitReplication();

            assertFails(
                    one.write(resource, first, it -> insert(it).then(two.advance(resource, second))),
                    Kind.TRANSIENT,
                    "Deadlock");
            cluster.awaitReplication();
            assertThat(nodes.get(1).number(countWritten())).isOne();

            StaleWriteRace race = new StaleWriteRace(one, two);
            StaleWriteRace.Tally guarded = race.untilLost(WRITES);
            StaleWriteRace.Tally control = race.untilStale(StaleWriteRace.Form.LOCK_ONLY);
            System.out.println("Galera: guard " + guarded + ", control " + control);
            assertThat(guarded.stale()).isZero();
            assertThat(control.stale()).isPositive();
        }
    }

    @Test
    void lockAndWriteCommitsItsAdvanceFirstAndWritesItsEnclosingFence() { // E2, E16
        try (GaleraCluster cluster = GaleraCluster.start()) {
            List<MySqlGuardDatabase> nodes = nodes(cluster);
            GuardSubject one = opened(nodes.get(0).prepared(), Map.of());
            LockClient locks = withoutExpiry(new ForgetfulBackend(true));
            LockRequest request = LockRequest.of(resource).leaseTime(Duration.ofHours(1));
            await(one.lockAndWrite(locks, request, this::insert));
            Sinks.Empty<Void> end = Sinks.empty();

            Mono<String> write = open(work -> one.lockAndWrite(locks, request, work), end);
            cluster.awaitReplication();

            assertThat(nodes.get(1).highest(resource)).isEqualTo(2);
            end.tryEmitEmpty();
            assertThat(await(write)).isEqualTo("done");

            Mono<Void> inner = one.lockAndWrite(locks, LockRequest.of(resource + ":inner"), this::insert);
            String checks = "SELECT check_id % 1000000 FROM fencing_guard WHERE resource = '" + resource + "'";
            long before = nodes.get(0).number(checks);
            await(one.withLock(locks, request, token -> inner));
            cluster.awaitReplication();
            assertThat(nodes.get(1).number(checks)).isNotEqualTo(before);
            assertThat(nodes.get(0).number(countWritten())).isEqualTo(3);
            await(locks.close());
        }
    }

    private List<MySqlGuardDatabase> nodes(GaleraCluster cluster) {
        return cluster.newDatabase().stream()
                .map(node -> new MySqlGuardDatabase(database.server(), node, node, database.url()))
                .toList();
    }
}
