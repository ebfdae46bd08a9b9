package io.reactivelock.chaos.fault;

import io.reactivelock.chaos.fault.MemberFaults.Member;
import io.reactivelock.testservers.ZooKeeperMember;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;

/** Three members of ZooKeeper, each with its own clock, and with proxies between them. */
final class ZooKeeperNodes implements ConsensusServers {
    private static final int MEMBERS = 3;
    private static final String CLOCK = "zookeeper clock of a member";
    private static final int MAX_CLOCK_STEP_MILLIS = 60_000;
    /** Longer than the members wait for each other. */
    private static final int MAX_PARTITION_MILLIS = 4_000;

    private final List<ClockShim> clocks = new ArrayList<>();
    private final Map<String, String> impossible = new TreeMap<>();
    private final List<ZooKeeperMember> members;
    private final List<TcpLink> links;
    private final ZooKeeperLog log;

    ZooKeeperNodes() {
        try {
            for (int i = 0; i < MEMBERS; i++) {
                clocks.add(ClockShim.compile());
            }
        } catch (IOException e) {
            impossible.put(CLOCK, "could not build the clock shim: " + e.getMessage());
        }
        members = ZooKeeperMember.start(
                MEMBERS, i -> impossible.isEmpty() ? clocks.get(i).environment() : Map.of());
        links = members.stream().map(member -> TcpLink.to(member.port())).toList();
        log = new ZooKeeperLog(members);
    }

    @Override
    public String uri() {
        return links.stream()
                .map(link -> link.proxy().host() + ":" + link.proxy().port())
                .collect(Collectors.joining(","));
    }

    @Override
    public String description() {
        return members.stream()
                .map(member -> "ZooKeeper, embedded, 127.0.0.1:" + member.port())
                .collect(Collectors.joining("; "));
    }

    @Override
    public LockLog log() {
        return log;
    }

    @Override
    public Map<String, String> impossible() {
        return impossible;
    }

    @Override
    public List<Fault> faults() {
        List<Member> targets = members.stream()
                .map(member -> new Member(member::pid, member::isLeader, member::kill, member::restart))
                .toList();
        MemberFaults ofMembers = new MemberFaults("zookeeper", targets);
        List<Fault> faults = new ArrayList<>(ofMembers.all());
        faults.addAll(ofMembers.ofOne(
                "partition", (member, random) -> isolated(members.get(targets.indexOf(member)), random)));
        faults.add(FunctionFault.of(
                "zookeeper session closed",
                Set.of(RelaxedGuarantee.KEPT_LEASES),
                random -> ZooKeeperSessions.closeOne(members, random)));
        if (impossible.isEmpty()) {
            ExclusiveTarget exclusive = new ExclusiveTarget("a clock of ZooKeeper");
            faults.add(FunctionFault.of(CLOCK, random -> exclusive.exclusively(clockStepped(random))));
        }
        faults.addAll(TcpKinds.of("zookeeper", links));
        return faults;
    }

    private static Mono<Void> isolated(ZooKeeperMember member, RandomGenerator random) {
        boolean silent = random.nextBoolean();
        return FunctionFault.during(
                FunctionFault.between(random, 50, MAX_PARTITION_MILLIS),
                RedisNodes.blocking(() -> member.isolate(silent)),
                RedisNodes.blocking(member::rejoin));
    }

    private Mono<Void> clockStepped(RandomGenerator random) {
        ClockShim clock = clocks.get(random.nextInt(MEMBERS));
        Duration step = Duration.ofMillis(random.nextLong(-MAX_CLOCK_STEP_MILLIS, MAX_CLOCK_STEP_MILLIS));
        return FunctionFault.during(
                FunctionFault.between(random, 50, 900),
                RedisNodes.blocking(() -> clock.set(step)),
                RedisNodes.blocking(() -> clock.set(Duration.ZERO)));
    }

    @Override
    public void close() {
        log.close();
        links.forEach(link -> link.proxy().close());
        members.forEach(ZooKeeperMember::close);
        clocks.forEach(ClockShim::close);
    }
}
