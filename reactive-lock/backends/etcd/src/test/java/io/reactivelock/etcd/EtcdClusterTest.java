package io.reactivelock.etcd;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.etcd.EtcdFixture.LEASE;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.name;
import static io.reactivelock.etcd.EtcdFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Tests a cluster of three members while some of them are killed. */
@Tag("nightly")
class EtcdClusterTest {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    private static List<EtcdServer> members;
    private static EtcdLockBackend backend;

    @BeforeAll
    static void start() {
        members = EtcdServer.start(3);
        backend = EtcdLockBackend.create(members.stream().map(EtcdServer::uri).toArray(String[]::new))
                .replyTimeout(Duration.ofSeconds(3));
        answer(backend.ping().thenReturn(true));
    }

    @AfterAll
    static void close() {
        backend.close().block(PATIENCE);
        members.forEach(EtcdServer::close);
    }

    @Test
    @DisplayName("D1: a lock stays held if any one member is killed, including the leader, and its next token "
            + "is higher")
    void survivesTheLossOfAnyOneMember() {
        String name = name();
        Holder holder = holder();
        long token = token(answer(backend.tryAcquire(command(name, holder))));
        for (EtcdServer member : members) {
            member.kill();
            assertThat(answer(backend.tryAcquire(command(name, holder())))).isInstanceOf(Busy.class);
            assertThat(answer(backend.renew(List.of(renewal(name, holder))).single()))
                    .isEqualTo(new RenewalResult.Renewed(holder, LEASE));
            member.restart();
        }
        assertThat(answer(backend.release(name, holder))).isTrue();
        assertThat(token(answer(backend.tryAcquire(command(name, holder()))))).isGreaterThan(token);

        members.get(0).kill();
        members.get(1).kill();
        StepVerifier.create(backend.tryAcquire(command(name(), holder())))
                .expectErrorSatisfies(e -> assertThat(((LockBackendException) e).isTransient())
                        .as("without a majority, an attempt fails as transient")
                        .isTrue())
                .verify(PATIENCE);
    }

    /** Retries, because electing a leader takes time on a busy machine. */
    private static <T> T answer(Mono<T> call) {
        return get(untilAnswered(call));
    }
}
