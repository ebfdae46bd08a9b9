package io.reactivelock.kubernetes;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.grack.nanojson.JsonObject;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.Orphans;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Competes for one Lease with kube-controller-manager, whose elector is that of client-go. */
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
class ClientGoTest {
    private static final String NAME = "billing";
    private static final Duration OUR_LEASE = Duration.ofSeconds(6);
    private static final Duration THEIR_LEASE = Duration.ofSeconds(15);

    private final TestNamespace namespace = new TestNamespace();
    private final TcpProxy ourNetwork = TcpProxy.to("127.0.0.1", namespace.server.port());
    private final TcpProxy theirNetwork = TcpProxy.to("127.0.0.1", namespace.server.port());
    private final List<Manager> managers = new CopyOnWriteArrayList<>();
    private final List<Lease> leases = new CopyOnWriteArrayList<>();
    private final AtomicInteger overlaps = new AtomicInteger();
    private final AtomicInteger looks = new AtomicInteger();

    /** The end of the latest lease of a manager that the referee has read. Only the referee's thread uses it. */
    private Instant theirEnd = Instant.MIN;

    private final Disposable referee = Flux.interval(Duration.ofMillis(50))
            .onBackpressureDrop()
            .publishOn(Schedulers.boundedElastic(), 1)
            .subscribe(tick -> look());

    @TempDir
    private Path folder;

    /** A manager leads from a line in its log until it exits, which it does as soon as it loses the Lease. */
    private record Manager(Process process, Path log) {
        boolean leads() {
            return hasLed() && process.isAlive();
        }

        boolean hasLed() {
            return logs("successfully acquired lease");
        }

        boolean logs(String text) {
            try {
                return new String(Files.readAllBytes(log), UTF_8)
                        .toLowerCase(Locale.ROOT)
                        .contains(text);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** A scheduler whose wall clock is wrong. Its monotonic clock, in nanoseconds, is not. */
    private record WrongClock(Duration error) implements Scheduler {
        @Override
        public long now(TimeUnit unit) {
            return Schedulers.parallel().now(unit) + (unit == TimeUnit.NANOSECONDS ? 0 : unit.convert(error));
        }

        @Override
        public Disposable schedule(Runnable task) {
            return Schedulers.parallel().schedule(task);
        }

        @Override
        public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
            return Schedulers.parallel().schedule(task, delay, unit);
        }

        @Override
        public Worker createWorker() {
            return Schedulers.parallel().createWorker();
        }
    }

    @AfterEach
    void close() {
        referee.dispose();
        managers.forEach(manager -> manager.process.destroyForcibly());
        namespace.close();
        ourNetwork.close();
        theirNetwork.close();
    }

    @ParameterizedTest(name = "our clock is off by {0} h")
    @ValueSource(ints = {-1, 1})
    @DisplayName("B1: the two never lead at once, after a release, a cut on either side, and a kill")
    void neverLeadAtOnce(int hours) throws IOException {
        LockClient locks = client(Duration.ofHours(hours));
        Lease first = get(acquire(locks, OUR_LEASE));
        Instant written = Instant.parse(namespace.spec(NAME).getString("renewTime"));
        assertThat(Duration.between(Instant.now(), written).toMinutes()).isBetween(60L * hours - 10, 60L * hours + 10);

        Manager second = startManager();
        pass(THEIR_LEASE.plus(OUR_LEASE));
        get(first.release());
        waitUntil(second::hasLed);
        assertThat(get(LeaderElection.create(locks, "pod-1").leader(request(OUR_LEASE)))
                        .instance())
                .isEqualTo(namespace.spec(NAME).getString("holderIdentity"));

        Mono<Lease> campaign = Mono.fromFuture(acquire(locks, OUR_LEASE).toFuture());
        pass(THEIR_LEASE.plus(OUR_LEASE));
        cutOff(theirNetwork);
        Lease third = get(campaign);

        theirNetwork.heal();
        Manager fourth = startManager();
        cutOff(ourNetwork);
        waitUntil(fourth::hasLed);
        assertThat(third.isValid()).isFalse();

        ourNetwork.heal();
        fourth.process.destroyForcibly();
        get(acquire(locks, OUR_LEASE));

        System.out.printf("Clock off by %d h: %d overlaps in %d looks%n", hours, overlaps.get(), looks.get());
        assertThat(overlaps).hasValue(0);
        assertThat(referee.isDisposed()).isFalse();
        assertThat(leases.stream().map(lease -> lease.token().value()).toList())
                .isSorted()
                .doesNotHaveDuplicates();
        locks.close().block(PATIENCE);
    }

    @Test
    @DisplayName("control: the deletion of a held Lease makes both lead, and the referee sees it")
    void bothLeadAfterADeletion() throws IOException {
        LockClient locks = client(Duration.ZERO);
        get(acquire(locks, Duration.ofHours(1)));
        startManager();

        namespace.delete(NAME);

        waitUntil(() -> overlaps.get() > 0);
        locks.close().block(PATIENCE);
    }

    /**
     * Asks twice for our lease, so that both answers hold at the same moment. A manager on a busy machine can exit after
     * its lease has ended. That is no fault of ours, so it counts as a leader only until that end.
     */
    private void look() {
        looks.incrementAndGet();
        readTheirEnd();
        for (Lease lease : leases) {
            if (lease.isValid()
                    && managers.stream().anyMatch(Manager::leads)
                    && Instant.now().isBefore(theirEnd)
                    && lease.isValid()) {
                overlaps.incrementAndGet();
            }
        }
    }

    private void readTheirEnd() {
        HttpResponse<String> reply = namespace.send("GET", NAME, "");
        if (reply.statusCode() == 200) {
            JsonObject spec = TestNamespace.json(reply).getObject("spec");
            if (spec.getInt("leaseDurationSeconds") == THEIR_LEASE.toSeconds()) {
                theirEnd = Instant.parse(spec.getString("renewTime")).plus(THEIR_LEASE);
            }
        }
    }

    private LockClient client(Duration clockError) {
        return LockClient.create(
                namespace.open(namespace.builder(ourNetwork.port())),
                LockClientOptions.defaults().scheduler(new WrongClock(clockError)));
    }

    private static LockRequest request(Duration leaseTime) {
        return LockRequest.of(NAME).leaseTime(leaseTime).waitTime(Duration.ofMinutes(5));
    }

    private Mono<Lease> acquire(LockClient locks, Duration leaseTime) {
        return locks.acquire(request(leaseTime)).doOnNext(leases::add);
    }

    /** Returns once the manager campaigns. It gets no variable, and so knows only the server in its kubeconfig. */
    private Manager startManager() throws IOException {
        Path config = Files.writeString(folder.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: test}}]
                clusters: [{name: test, cluster: {server: 'https://127.0.0.1:%d', certificate-authority: '%s'}}]
                users: [{name: test, user: {tokenFile: '%s'}}]
                """.formatted(
                        theirNetwork.port(), namespace.server.caFile(), namespace.server.tokenFile()));
        Path log = folder.resolve("manager-" + managers.size());
        ProcessBuilder builder = new ProcessBuilder(
                        KubernetesServer.program("kube-controller-manager").toString(),
                        "--kubeconfig=" + config,
                        "--secure-port=0",
                        "--controllers=ttl-controller",
                        "--leader-elect-resource-name=" + NAME,
                        "--leader-elect-resource-namespace=" + namespace.name,
                        "--leader-elect-lease-duration=" + THEIR_LEASE.toSeconds() + "s",
                        "--leader-elect-renew-deadline=8s",
                        "--leader-elect-retry-period=1s")
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().clear();
        Manager manager = new Manager(builder.start(), log);
        managers.add(manager);
        Orphans.prevent(manager.process.toHandle());
        waitUntil(() -> manager.logs("attempting to acquire"));
        return manager;
    }

    private static void cutOff(TcpProxy network) {
        network.refuse();
        network.cut(Cut.RESET);
    }

    /** Gives the rival more than enough time to take the Lease wrongly. */
    private static void pass(Duration time) {
        get(Mono.delay(time));
    }
}
