package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.cp.CPGroupId;
import com.hazelcast.cp.CPObjectInfo;
import com.hazelcast.cp.CPSubsystem;
import io.reactivelock.testservers.HazelcastCluster;
import io.reactivelock.upgrades.application.Counting;
import io.reactivelock.upgrades.application.HazelcastApplication;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A row is the name of an atomic reference with its CP group, and its value. */
@DisplayName("Hazelcast across releases")
@Tag("nightly")
class HazelcastStoreTest extends StoreContract<HazelcastApplication> {
    private HazelcastCluster cluster;
    private CPSubsystem subsystem;

    HazelcastStoreTest() {
        super("hazelcast", HazelcastApplication.class, "reactive-lock-hazelcast");
    }

    @BeforeAll
    void start() throws InterruptedException {
        cluster = HazelcastCluster.start(3);
        for (HazelcastInstance member : cluster.members()) {
            assertThat(member.getCPSubsystem()
                            .getCPSubsystemManagementService()
                            .awaitUntilDiscoveryCompleted(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        }
        subsystem = cluster.members().get(0).getCPSubsystem();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Override
    List<String> emptyStore() {
        // The name of a destroyed reference cannot be used again.
        rows().forEach(row -> subsystem.getAtomicReference(row.get(0)).clear());
        return List.of(cluster.name(), cluster.addresses().get(0));
    }

    @Override
    List<List<String>> rows() {
        List<List<String>> rows = new ArrayList<>();
        for (CPGroupId group : subsystem.getCPGroupIds()) {
            for (CPObjectInfo reference : subsystem.getObjectInfos(group, CPSubsystem.ATOMIC_REFERENCE)) {
                String name = reference.name() + "@" + group.getName();
                String value = subsystem.<String>getAtomicReference(name).get();
                if (value != null) {
                    rows.add(List.of(name, value));
                }
            }
        }
        return rows;
    }

    @Override
    void insert(List<String> row) {
        subsystem.getAtomicReference(row.get(0)).set(row.get(1));
    }

    /** Runs on this store because its tokens count from 1 for each lock, so separate locks always repeat them. */
    @Test
    @Tag("mixed")
    @DisplayName("control: both checks fail when the versions use separate locks")
    void separateLocksFailTheChecks(@TempDir Path folder) throws Exception {
        MixedRun run = MixedRun.withSeparateLocks(versions(folder), emptyStore(), folder);

        assertThat(run.values()).hasSize(run.processes() * Counting.ROUNDS);
        assertThatThrownBy(run::assertNoUpdateIsLost).isInstanceOf(AssertionError.class);
        assertThatThrownBy(run::assertTokensRise).isInstanceOf(AssertionError.class);
    }
}
