package io.reactivelock.kubernetes;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.kubernetes.TestNamespace.LEASE;
import static io.reactivelock.kubernetes.TestNamespace.attempt;
import static io.reactivelock.kubernetes.TestNamespace.granted;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;

import com.grack.nanojson.JsonArray;
import com.grack.nanojson.JsonObject;
import com.grack.nanojson.JsonWriter;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.record.RecordStore;
import io.reactivelock.record.RecordStoreContract;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Checks the Leases themselves: their tokens after a deletion, their other users, and their removal. */
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
class LeaseStoreTest implements RecordStoreContract {
    private static final String NAME = "billing";

    private final TestNamespace namespace = new TestNamespace();

    private final LeaseApi api = new LeaseApi(namespace.connections(), namespace.name, Schedulers.parallel());

    private final LockBackend backend = namespace.backend();
    private final Holder holder = newHolder();

    @AfterEach
    void close() {
        api.close();
        namespace.close();
    }

    @Override
    public RecordStore store() {
        return new LeaseStore(api, "pod-1", true);
    }

    @Test
    @DisplayName("D1: tokens rise after a held Lease is deleted, however many a grant asks for")
    void raisesTokensAfterADeletion() {
        long last = 0;
        for (int round = 0; round < 5; round++) {
            AcquireCommand greedy = new AcquireCommand(NAME, newHolder(), LEASE, 0, Integer.MAX_VALUE);
            AttemptResult.Granted grant = get(backend.tryAcquire(greedy).cast(AttemptResult.Granted.class));
            assertThat(grant.token()).isGreaterThan(last);
            last = grant.token() + grant.tokens() - 1;
            namespace.delete(NAME);
        }
    }

    @ParameterizedTest(name = "deleted first: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("D1: a Lease from a backup repeats no token, also for a client that still remembers its record")
    void raisesTokensAfterARestore(boolean isDeleted) {
        backend.start(VirtualTimeScheduler.create());
        granted(backend, NAME, holder);
        get(backend.release(NAME, holder));
        JsonObject backup = TestNamespace.json(namespace.send("GET", NAME, ""));
        LockBackend other = namespace.backend();
        long later = granted(other, NAME, newHolder());

        if (isDeleted) {
            namespace.delete(NAME);
            backup.getObject("metadata").keySet().retainAll(Set.of("name", "labels", "annotations"));
            namespace.create(namespace.leases(), JsonWriter.string(backup));
        } else {
            backup.getObject("metadata").keySet().retainAll(Set.of("annotations"));
            assertThat(namespace.send("PATCH", NAME, JsonWriter.string(backup)).statusCode())
                    .isEqualTo(200);
        }

        assertThat(granted(backend, NAME, newHolder())).isGreaterThan(later);
    }

    @Test
    @DisplayName("H20: a first attempt takes a held Lease only if the dates of the server and the holder are both old")
    void takesALeaseByItsDates() {
        LockBackend creator = namespace.backend();
        granted(creator, NAME, holder);
        creator.close().block(PATIENCE); // ends its sweep, which would delete a Lease of this age
        backdate(NAME);
        assertThat(get(attempt(namespace.backend(), NAME, newHolder()))).isInstanceOf(AttemptResult.Busy.class);
        renew();
        backdateForClients(NAME);
        assertThat(get(attempt(namespace.backend(), NAME, newHolder()))).isInstanceOf(AttemptResult.Busy.class);

        backdate(NAME);
        granted(namespace.backend(), NAME, newHolder());

        namespace.send("PATCH", NAME, "{\"metadata\": {\"managedFields\": [{}]}}");
        assertThat(get(api.get(NAME)).age(Instant.EPOCH))
                .as("without managedFields")
                .isEmpty();
    }

    @Test
    @DisplayName("D11: a short-lived process deletes the old Leases of earlier ones, also those that were not released")
    void sweepsInAShortLivedProcess() {
        granted(backend, "released", holder);
        get(backend.release("released", holder));
        granted(backend, "expired", holder);
        granted(backend, "held", holder);
        backend.close().block(PATIENCE);
        backdate("released");
        backdateForClients("expired");
        backdate("expired");
        backdate("held");

        granted(namespace.backend(), NAME, holder);

        waitUntil(() -> namespace.leaseNames().size() == 2);
        assertThat(namespace.leaseNames()).containsExactlyInAnyOrder("held", NAME);
    }

    @Test
    @DisplayName("H20: old dates do not end a lease for a client that distrusts them, or that has seen the last write")
    void keepsALeaseDespiteItsDates() {
        granted(backend, NAME, holder);
        backdateForClients(NAME);
        backdate(NAME);
        LockBackend wary = namespace.open(
                namespace.builder(KubernetesServer.shared().port()).trustRecordAge(false));

        get(backend.forgetUnused("", Duration.ZERO));
        get(wary.forgetUnused("", Duration.ZERO));

        assertThat(get(attempt(wary, NAME, newHolder()))).isInstanceOf(AttemptResult.Busy.class);
    }

    private void backdateForClients(String name) {
        assertThat(namespace
                        .send("PATCH", name, "{\"spec\": {\"renewTime\": \"2001-01-01T00:00:00.000000Z\"}}")
                        .statusCode())
                .isEqualTo(200);
    }

    /** Moves the server's dates of all writes into the distant past. */
    private void backdate(String name) {
        JsonArray entries = TestNamespace.json(namespace.send("GET", name, ""))
                .getObject("metadata")
                .getArray("managedFields");
        // The server ignores a write that changes only dates.
        entries.forEach(entry -> ((JsonObject) entry).put("time", "2001-01-01T00:00:00Z"));
        String own = entries.getObject(0).getString("manager");
        for (String manager : List.of("renamed", own)) {
            entries.getObject(0).put("manager", manager);
            String patch = "{\"metadata\": {\"managedFields\": " + JsonWriter.string(entries) + "}}";
            assertThat(namespace.send("PATCH", name, patch).body()).contains("2001-01-01");
        }
    }

    @Test
    @DisplayName("B3: a renewal does not revive a deleted Lease")
    void losesADeletedLease() {
        granted(backend, NAME, holder);
        namespace.delete(NAME);

        assertThat(renew()).isEqualTo(new RenewalResult.Lost(holder));
        assertThat(namespace.leaseNames()).isEmpty();
    }

    @Test
    void renewsALeaseThatSomeoneHasLabelledAndKeepsTheLabel() {
        granted(backend, NAME, holder);
        namespace.send("PATCH", NAME, "{\"metadata\": {\"labels\": {\"team\": \"payments\"}}}");

        assertThat(renew()).isInstanceOf(RenewalResult.Renewed.class);
        assertThat(namespace.send("GET", NAME, "").body()).contains("\"team\":\"payments\"");
    }

    @Test
    void writesTheSpecThatClientGoReads() {
        get(backend.tryAcquire(new AcquireCommand(NAME, holder, Duration.ofMillis(600_001), 0, 1)));
        JsonObject first = namespace.spec(NAME);
        assertThat(first)
                .containsEntry("holderIdentity", "pod-1_" + holder)
                .containsEntry("leaseDurationSeconds", 602)
                .containsEntry("leaseTransitions", 1);

        renew();
        assertThat(namespace.spec(NAME))
                .containsEntry("acquireTime", first.get("acquireTime"))
                .containsEntry("leaseTransitions", 1);

        get(backend.release(NAME, holder));
        assertThat(namespace.spec(NAME)).containsEntry("holderIdentity", "");
    }

    @Test
    @DisplayName("B1: another program's holder keeps the Lease for its own duration, whatever its dates say")
    void waitsForAForeignHolder() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        backend.start(time);
        long before = granted(backend, NAME, holder);
        namespace.send("PATCH", NAME, """
                {"spec": {"holderIdentity": "go-1", "leaseDurationSeconds": 3600,
                          "renewTime": "2001-01-01T00:00:00.000000Z"}}""");

        assertThat(renew()).isEqualTo(new RenewalResult.Lost(holder));
        assertThat(get(backend.notes().orElseThrow().read(NAME)).text()).isEqualTo("go-1");
        time.advanceTimeBy(Duration.ofMinutes(59));
        assertThat(get(attempt(backend, NAME, newHolder()))).isInstanceOf(AttemptResult.Busy.class);
        time.advanceTimeBy(Duration.ofSeconds(60 + 73)); // with the margin of 2%
        assertThat(granted(backend, NAME, newHolder())).isGreaterThan(before);
    }

    @Test
    @DisplayName("D11: only free Leases of clients are deleted, and no token or note is lost")
    void deletesUnusedLeases() {
        long token = granted(backend, "unused", holder);
        get(backend.release("unused", holder));
        granted(backend, "held", holder);
        get(backend.tryAcquire(new AcquireCommand("raised", holder, LEASE, Long.MAX_VALUE / 2, 1)));
        get(backend.release("raised", holder));
        get(backend.notes().orElseThrow().write("noted", 1, "ran", LEASE));
        namespace.create(namespace.leases(), "metadata: {name: foreign}");
        granted(backend, "foreign", holder);
        get(backend.release("foreign", holder));

        assertThat(get(backend.forgetUnused("", Duration.ofHours(1)))).isFalse();
        assertThat(get(backend.forgetUnused("other", Duration.ZERO))).isFalse();
        assertThat(namespace.leaseNames()).contains("unused");

        assertThat(get(backend.forgetUnused("", Duration.ZERO))).isFalse();
        assertThat(namespace.leaseNames()).containsExactlyInAnyOrder("held", "raised", "noted", "foreign");
        assertThat(granted(backend, "unused", newHolder())).isGreaterThan(token);
    }

    @Test
    @DisplayName("A9: a malformed note is a permanent error that disturbs neither the lock nor the sweep")
    void reportsAMalformedNote() {
        granted(backend, NAME, holder);
        namespace.send("PATCH", NAME, "{\"metadata\": {\"annotations\": {\"reactivelock.io/note\": \"hello\"}}}");

        assertFails(backend.notes().orElseThrow().read(NAME), Kind.PERMANENT, "is malformed");
        assertThat(get(backend.release(NAME, holder))).isTrue();
        assertThat(get(backend.forgetUnused("", Duration.ZERO))).isFalse();
        assertThat(namespace.leaseNames()).containsExactly(NAME);
    }

    @Test
    void keepsALeaseThatWasTakenAfterTheSweepReadIt() {
        granted(backend, NAME, holder);
        get(backend.release(NAME, holder));
        LeaseObject seen = get(api.get(NAME));
        granted(backend, NAME, newHolder());

        api.delete(NAME, seen.preconditions()).block(PATIENCE);

        assertThat(namespace.leaseNames()).containsExactly(NAME);
    }

    @Test
    @DisplayName("I3, I6: other instances see the leader and the last run of a job")
    void reportsTheLeaderAndTheLastRun() {
        LockClient locks = LockClient.create(backend);
        LockRequest request = LockRequest.of(NAME).leaseTime(LEASE).waitTime(PATIENCE);
        LockRequest report = LockRequest.of("daily:report").leaseTime(LEASE).waitTime(PATIENCE);
        Disposable term = LeaderElection.create(locks, "pod-3")
                .takePart(request, lease -> Mono.never())
                .subscribe();
        try {
            get(LockedJob.create(locks, report, "pod-3").skipIfHeld(lease -> Mono.just("done")));

            waitUntil(() ->
                    get(LeaderElection.create(locks, "pod-4").leader(request).hasElement()));
            assertThat(get(LeaderElection.create(locks, "pod-4").leader(request))
                            .instance())
                    .isEqualTo("pod-3");
            waitUntil(
                    () -> get(LockedJob.create(locks, report, "pod-4").lastRun().hasElement()));
            assertThat(get(LockedJob.create(locks, report, "pod-4").lastRun()).instance())
                    .isEqualTo("pod-3");
        } finally {
            term.dispose();
            locks.close().block(PATIENCE);
        }
    }

    private RenewalResult renew() {
        return get(backend.renew(List.of(new Renewal(NAME, holder, LEASE))).single());
    }
}
