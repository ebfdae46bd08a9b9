package io.reactivelock.speed.consensus;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.ZooKeeperMember;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.Reference;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleSupplier;
import java.util.function.IntFunction;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The server load caused by one client that holds and renews locks.
 *
 * @param locks the number of held locks
 * @param requests the messages that the server received per second
 * @param processor the server's CPU usage, in percent of one processor
 */
record RenewalCost(int locks, double requests, double processor) {
    /** One full renewal interval. */
    private static final Duration WATCHED = Subject.LEASE_TIME.dividedBy(3);

    private static final String RECEIVED_BY_ETCD = "grpc_server_msg_received_total";
    private static final String RECEIVED_BY_ZOOKEEPER = "zk_packets_received";

    /** Measures 1, 1,000 and 10,000 locks at the same time. Each has its own server, which is nearly idle. */
    static List<RenewalCost> ofEachSize(IntFunction<RenewalCost> measure) {
        return Objects.requireNonNull(Flux.just(1, 1_000, 10_000)
                .flatMapSequential(
                        locks -> Mono.fromCallable(() -> measure.apply(locks)).subscribeOn(Schedulers.boundedElastic()))
                .collectList()
                .block());
    }

    static RenewalCost inEtcd(int locks) {
        try (EtcdServer server = EtcdServer.start()) {
            return measure(
                    locks,
                    EtcdSubject.REACTIVE_LOCK.open(server.uri()),
                    server.pid().orElseThrow(),
                    () -> received(server));
        }
    }

    static RenewalCost inZooKeeper(int locks) {
        try (ZooKeeperMember server = ZooKeeperMember.start(1, i -> Map.of()).get(0)) {
            return measure(
                    locks,
                    ZooKeeperSubject.REACTIVE_LOCK.open("127.0.0.1:" + server.port()),
                    server.pid(),
                    () -> sum(server.ask("mntr"), RECEIVED_BY_ZOOKEEPER));
        }
    }

    private static RenewalCost measure(int locks, MeasuredLock client, long server, DoubleSupplier received) {
        List<MeasuredLock.HeldLock> held = new ArrayList<>();
        try (client) {
            Flux.range(0, locks)
                    .flatMap(i -> client.acquire("held:" + i), 64)
                    .doOnNext(held::add)
                    .blockLast();
            // wait one interval, so that renewals are in their steady state
            Mono.delay(WATCHED).block();
            double receivedBefore = received.getAsDouble();
            Duration busyBefore = busy(server);
            Mono.delay(WATCHED).block();
            return new RenewalCost(
                    locks,
                    (received.getAsDouble() - receivedBefore) / WATCHED.toSeconds(),
                    100.0 * busy(server).minus(busyBefore).toMillis() / WATCHED.toMillis());
        } finally {
            Reference.reachabilityFence(held); // a lease that the garbage collector finds is not renewed
        }
    }

    private static Duration busy(long server) {
        return ProcessHandle.of(server)
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow(() -> new BenchmarkException("Cannot read the CPU time of the server process."));
    }

    private static double received(EtcdServer server) {
        try (InputStream metrics = URI.create(server.uri() + "/metrics").toURL().openStream()) {
            return sum(new String(metrics.readAllBytes(), UTF_8), RECEIVED_BY_ETCD);
        } catch (IOException e) {
            throw new BenchmarkException("Cannot read the metrics of etcd: " + e.getMessage(), e);
        }
    }

    /** Sums the values of a metric. The value is the last field of each line. */
    private static double sum(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.replaceFirst(".*\\s", "")))
                .sum();
    }

    void addFigures(ScenarioResult.Builder answer, ConsensusSubject subject) {
        String metric = String.format("server load, %,d %s held", locks, locks == 1 ? "lock" : "locks");
        answer.figure(metric, "requests/s", subject.title(), requests)
                .figure(metric, "% of a processor", subject.title(), processor);
    }
}
