package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testservers.GaleraCluster;
import io.reactivelock.testservers.MySqlExtension;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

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
            List<MySqlGuardDatabase> nodes = cluster.newDatabase().stream()
                    .map(node -> new MySqlGuardDatabase(database.server(), node, node, database.url()))
                    .toList();
            nodes.get(0).prepared().execute("INSERT INTO log (resource) VALUES ('" + resource + "')");
            GuardSubject one = opened(nodes.get(0), Map.of());
            GuardSubject two = opened(nodes.get(1), Map.of());
            await(one.advance(resource, first)
                    .then(one.update(resource, first, "UPDATE log SET seq = 1 WHERE resource = $1", resource)));
            assertThat(nodes.get(0).number("SELECT COUNT(check_until) FROM fencing_guard"))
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
}
