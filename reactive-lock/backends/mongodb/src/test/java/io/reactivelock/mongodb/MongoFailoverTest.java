package io.reactivelock.mongodb;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mongodb.MongoFixture.LEASE;
import static io.reactivelock.mongodb.MongoFixture.command;
import static io.reactivelock.mongodb.MongoFixture.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.LockStorm;
import io.reactivelock.testservers.MongoExtension;
import io.reactivelock.testservers.MongoReplicaSet;
import io.reactivelock.testservers.MovedEndpointContract;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Tests three members while some are killed, or paused for longer than the election timeout. */
@Tag("nightly")
class MongoFailoverTest implements MovedEndpointContract {
    private static final int MEMBERS = 3;

    @RegisterExtension
    static final MongoExtension MONGODB = new MongoExtension();

    @AutoClose
    private static MongoReplicaSet servers;

    @BeforeAll
    static void start() {
        servers = MongoReplicaSet.start(MEMBERS);
    }

    /** A replica set has one primary, so the old server cannot go on accepting writes. */
    @Override
    public Set<OldServer> oldServers() {
        return Set.of(OldServer.REJECTS_WRITES, OldServer.STOPS_ANSWERING);
    }

    @Override
    public Deployment deploy(OldServer old) {
        int first = pinPrimary();
        return new Deployment() {
            private int primary = first;

            @Override
            public InetSocketAddress first() {
                return servers.address(first);
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                // a pool that grows would reach the new primary by chance
                return MongoLockBackend.create("mongodb://" + address.getHostString() + ":" + address.getPort()
                        + "/?retryWrites=false&maxPoolSize=1");
            }

            @Override
            public InetSocketAddress failOver() {
                servers.freezeOthers(first, Duration.ZERO);
                servers.electAnother(first);
                primary = pinPrimary();
                return servers.address(primary);
            }

            @Override
            public void close() {
                servers.freezeOthers(primary, Duration.ZERO);
            }
        };
    }

    private static int pinPrimary() {
        int primary = servers.awaitPrimary();
        servers.freezeOthers(primary, Duration.ofHours(1));
        return primary;
    }

    private static MongoLockBackend connect() {
        return MongoLockBackend.create(servers.connectionString()
                + "&socketTimeoutMS=2000&serverSelectionTimeoutMS=2000&heartbeatFrequencyMS=500");
    }

    @Test
    @DisplayName("D1: a lock outlives the primary, its next token is higher, and an attempt without a majority"
            + " fails as transient")
    void outlivesThePrimary() {
        MongoLockBackend backend = connect();
        String name = name();
        Holder holder = holder();
        long token = token(answer(backend.tryAcquire(command(name, holder))));
        int primary = servers.awaitPrimary();
        servers.pause(primary);
        servers.electAnother(primary);

        assertThat(answer(backend.tryAcquire(command(name, holder())))).isInstanceOf(Busy.class);
        assertThat(answer(
                        backend.renew(List.of(new Renewal(name, holder, LEASE))).single()))
                .isEqualTo(new RenewalResult.Renewed(holder, LEASE));
        assertThat(answer(backend.release(name, holder))).isTrue();
        assertThat(token(answer(backend.tryAcquire(command(name, holder()))))).isGreaterThan(token);

        int another = (primary + 1) % MEMBERS;
        servers.pause(another);
        StepVerifier.create(backend.tryAcquire(command(name(), holder())))
                .expectErrorSatisfies(e ->
                        assertThat(((LockBackendException) e).isTransient()).isTrue())
                .verify(PATIENCE);
        servers.resume(primary);
        servers.resume(another);
        servers.electAnother(primary);
        answer(backend.tryAcquire(command(name(), holder())));
        backend.close().block(PATIENCE);
    }

    /** Retries, because elections take time on a busy machine. */
    private static <T> T answer(Mono<T> call) {
        return get(untilAnswered(call));
    }

    @Test
    @Timeout(3_600)
    @DisplayName("B1, D1: if members die or a paused primary resumes, no two clients hold a lock at once, and "
            + "tokens rise")
    void excludesInAStorm() {
        new LockStorm(Duration.ofSeconds(3), Duration.ofMillis(10))
                .expectExclusion(MongoFailoverTest::connect, MongoFailoverTest::disturbOne);
    }

    /** Kills or pauses one member, usually the primary. It learns of the following election only when it returns. */
    private static void disturbOne(Random random) {
        int any = random.nextInt(MEMBERS);
        int member = random.nextInt(3) == 0 ? any : servers.primary().orElse(any);
        boolean dies = random.nextInt(4) == 0;
        if (dies) {
            servers.kill(member);
        } else {
            servers.pause(member);
        }
        LockStorm.pause(Duration.ofSeconds(1), random);
        servers.electAnother(member);
        LockStorm.pause(Duration.ofSeconds(2), random);
        if (dies) {
            servers.restart(member);
        } else {
            servers.resume(member);
        }
        LockStorm.pause(Duration.ofSeconds(2), random);
        servers.awaitPrimary();
    }
}
