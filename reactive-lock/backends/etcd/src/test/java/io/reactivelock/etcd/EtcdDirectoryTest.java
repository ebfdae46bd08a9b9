package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.api.KeyValue;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.testservers.EtcdExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** A revoked entry keeps its key and its etcd lease, which its old holder knows. */
@Tag("nightly")
class EtcdDirectoryTest {
    @RegisterExtension
    static final EtcdExtension ETCD = new EtcdExtension();

    private static final Duration LEASE = Duration.ofMinutes(10);

    private static EtcdFixture fixture;

    private final String name = EtcdFixture.name();
    private final Holder holder = holder();
    private final EtcdLockBackend client = fixture.otherBackend();
    private final LockDirectory directory = fixture.backend.directory().orElseThrow();

    @BeforeAll
    static void open() {
        fixture = new EtcdFixture(ETCD.server());
    }

    @AfterEach
    void closeClient() {
        client.close().block(PATIENCE);
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Test
    @DisplayName("O3: a revoked holder gets a loss signal without a renewal")
    void signalsTheLossToARevokedHolder() {
        get(client.tryAcquire(command(name, holder, 0)));
        CompletableFuture<Holder> lost =
                client.lossSignals().orElseThrow().losses().next().toFuture();

        revoke();

        assertThat(get(Mono.fromFuture(lost))).isEqualTo(holder);
    }

    @ParameterizedTest(name = "leaves: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("O3: the old holder's clean-up neither frees a revoked lock nor reuses its etcd lease")
    void aRevocationSurvivesTheOldHoldersCleanUp(boolean leaves) {
        client.start(VirtualTimeScheduler.create()); // The etcd lease stays fresh enough for the pool.
        get(client.tryAcquire(command(name, holder, 0)));
        revoke();
        List<KeyValue> revoked = fixture.stored(name);

        (leaves ? client.leave(name, holder) : client.release(name, holder)).block(PATIENCE);
        get(client.tryAcquire(command(name + "next", holder(), 0)));
        client.close().block(PATIENCE);

        assertThat(fixture.stored(name)).hasSize(1).isEqualTo(revoked);
        assertThat(fixture.stored(name + "next").get(0).getLease())
                .isNotEqualTo(revoked.get(0).getLease());
    }

    @Test
    @DisplayName("O3: a waiter that is revoked during its hand-off gets no grant, and its successor a higher token")
    void revokesAHandOff() {
        Holder first = holder();
        Holder last = holder();
        get(client.tryAcquire(command(name, first, 0)));
        get(client.enqueue(command(name, holder, 0), LEASE));
        get(client.enqueue(command(name, last, 0), LEASE));
        get(client.release(name, first));

        ListedHold hold = revoke();

        assertThat(hold.holder()).isEqualTo(holder);
        assertThat(get(client.enqueue(command(name, holder, 0), LEASE))).isInstanceOf(AttemptResult.Busy.class);
        assertThat(get(client.enqueue(command(name, last, 0), LEASE))).isInstanceOf(AttemptResult.Queued.class);
        directory.release(name, hold).block(PATIENCE);
        assertThat(token(get(client.enqueue(command(name, last, 0), LEASE)))).isGreaterThan(hold.token());
    }

    @Test
    @DisplayName("O1, O3: a raised token is reported, ends the grant that the operator saw, and survives a revocation")
    void followsARaisedToken() {
        get(client.tryAcquire(command(name, holder, 0)));
        ListedHold plain = hold();
        long raised = token(get(client.tryAcquire(command(name, holder, 1L << 60))));

        assertThat(get(directory.revoke(name, plain))).isFalse();
        assertThat(revoke().token()).isEqualTo(raised);
        assertThat(hold().token()).isEqualTo(raised);
    }

    @Test
    @DisplayName("O1: the remaining time falls without renewals, and is the whole TTL after a revocation")
    void reportsTheRemainingTime() {
        get(client.tryAcquire(command(name, holder, 0)));

        waitUntil("a shorter time", () -> hold().remaining().compareTo(LEASE) <= 0);
        revoke();

        assertThat(hold().remaining()).isEqualTo(LEASE.plusSeconds(1));
    }

    @Test
    @DisplayName("O2: a pass gets past a long queue, a foreign key and a note, and rejects a foreign cursor")
    void listsPastOtherKeys() {
        get(Flux.range(0, 105)
                .flatMap(i -> client.enqueue(command(name + "a", holder(), 0), LEASE), 8)
                .count());
        fixture.put("lock/" + name + "b\0" + holder, "mine", 0);
        get(client.notes().orElseThrow().write(name + "c", 1, "text", LEASE));
        get(client.tryAcquire(command(name + "d", holder, 0)));
        LockListing listing = directory.listing().orElseThrow();

        ListedPage first = get(listing.list(name, null));
        ListedPage second = get(listing.list(name, first.next()));

        assertThat(first.locks()).extracting(ListedLock::waiting).containsExactly(104L);
        assertThat(second.locks()).extracting(ListedLock::name).containsExactly(name + "d");
        assertThat(second.next()).isNull();
        assertThatThrownBy(() -> listing.list(name, "mine")).hasMessageContaining("cursor must");
    }

    private static AcquireCommand command(String lockName, Holder of, long tokenAbove) {
        return new AcquireCommand(lockName, of, LEASE, tokenAbove, 1);
    }

    private ListedHold hold() {
        return get(directory.inspect(name)).holds().get(0);
    }

    private ListedHold revoke() {
        ListedHold hold = hold();
        assertThat(get(directory.revoke(name, hold))).isTrue();
        return hold;
    }
}
