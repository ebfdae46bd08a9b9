package io.reactivelock.hazelcast;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.hazelcast.HazelcastFixture.command;
import static io.reactivelock.hazelcast.HazelcastFixture.name;
import static io.reactivelock.hazelcast.HazelcastFixture.untilAnswered;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordFaultContract;
import io.reactivelock.record.RecordLockBackend;
import io.reactivelock.record.RecordStore;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockStorm;
import io.reactivelock.testservers.HazelcastCluster;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/** Tests network faults on a client behind a proxy. */
@Tag("nightly")
class HazelcastFaultTest implements RecordFaultContract {
    private static HazelcastCluster cluster;
    private static HazelcastLockBackend direct;
    private static HazelcastLockBackend backend;
    private static TcpProxy proxy;

    @BeforeAll
    static void open() {
        cluster = HazelcastCluster.shared();
        direct = HazelcastFixture.backend(cluster.client());
        String[] member = cluster.addresses().get(0).split(":", -1);
        proxy = TcpProxy.to(member[0], Integer.parseInt(member[1]));
        backend = connect();
        get(backend.tryAcquire(command(name(), holder())));
    }

    @AfterAll
    static void close() {
        proxy.heal();
        proxy.close();
    }

    private static HazelcastLockBackend connect() {
        return HazelcastFixture.backend(cluster.client(proxy.host() + ":" + proxy.port()));
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return connect();
    }

    @Override
    public Cancellations cancellations() {
        return new Cancellations(300, 32, Duration.ofMillis(4), false);
    }

    @Override
    public LockBackend direct() {
        return direct;
    }

    @Test
    @Tag("long")
    @Timeout(3_600)
    @DisplayName("B1, D1: despite network faults, no two clients hold a lock at once, and tokens rise")
    void excludesInAStorm() {
        new LockStorm(Duration.ofSeconds(2), Duration.ofMillis(10))
                .expectExclusion(HazelcastFaultTest::connect, proxy::disturb);
    }

    @Test
    @DisplayName("B1, control: two clients hold a lock if a record is replaced without a comparison")
    void grantsTwiceWithoutTheComparison() {
        // On a busy machine, many storms show only a token that has not risen.
        Predicate<String> twoHolders = violation -> violation.startsWith("two holders");
        List<String> violations = List.of();
        for (int round = 0; round < 100 && violations.stream().noneMatch(twoHolders); round++) {
            LockStorm storm = new LockStorm(Duration.ofSeconds(2), Duration.ofMillis(100));
            storm.run(
                    () -> new RecordLockBackend(new OverwritingStore(), Consistency.LINEARIZABLE),
                    Duration.ofSeconds(1),
                    random -> LockStorm.pause(Duration.ofMillis(500), random));
            violations = storm.violations();
        }
        assertThat(violations).anyMatch(twoHolders);
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("A2, H6: an acquire yields one grant and one token if its connection is cut before the reply")
    void grantsOnceAfterALostReply(Cut cut) {
        String name = name();
        Holder holder = holder();
        get(untilAnswered(backend.ping().thenReturn(true)));
        proxy.swallowReplies();
        Mono<Long> acquire = untilAnswered(backend.tryAcquire(command(name, holder)))
                .map(Grants::token)
                .cache();
        acquire.subscribe();
        proxy.heal();
        proxy.cut(cut);

        assertThat(get(acquire)).isEqualTo(1);
        assertThat(get(untilAnswered(backend.release(name, holder)))).isTrue();
        assertThat(token(get(direct.tryAcquire(command(name, holder()))))).isEqualTo(2);
    }

    /** A faulty store that compares with the current record instead of the record that the client read. */
    private static final class OverwritingStore implements RecordStore {
        private final RecordStore records = HazelcastFixture.store(cluster.client());

        @Override
        public Mono<LockRecord> read(String name) {
            return records.read(name);
        }

        @Override
        public Mono<Boolean> create(String name, LockRecord record) {
            return records.create(name, record);
        }

        @Override
        public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
            return records.read(name).flatMap(now -> records.replace(name, now, record));
        }
    }
}
