package io.reactivelock.chaos.fault;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.api.AlarmRequest.AlarmAction;
import io.reactivelock.chaos.fault.MemberFaults.Member;
import io.reactivelock.testservers.EtcdServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;

/** Three members of etcd. They talk to each other without proxies, because each has one address for all its peers. */
final class EtcdNodes implements ConsensusServers {
    private static final int MEMBERS = 3;

    private final List<EtcdServer> members = EtcdServer.start(MEMBERS);
    private final List<TcpLink> links =
            members.stream().map(member -> TcpLink.to(member.port())).toList();
    private final EtcdLog log = new EtcdLog(members);

    @Override
    public String uri() {
        return links.stream()
                .map(link ->
                        "http://" + link.proxy().host() + ":" + link.proxy().port())
                .collect(Collectors.joining(","));
    }

    @Override
    public String description() {
        return members.stream().map(EtcdServer::description).collect(Collectors.joining("; "));
    }

    @Override
    public LockLog log() {
        return log;
    }

    @Override
    public Map<String, String> impossible() {
        return Map.of(
                "etcd clock of a member", "a Go program reads the clock past all libraries that could move it",
                "etcd partition of a member", "each member has one address for all others");
    }

    @Override
    public List<Fault> faults() {
        List<Member> targets = members.stream()
                .map(member -> new Member(
                        () -> member.pid().orElseThrow(), () -> isLeader(member), member::kill, member::restart))
                .toList();
        List<Fault> faults = new ArrayList<>(new MemberFaults("etcd", targets).all());
        faults.add(FunctionFault.of("etcd out of space", this::full));
        faults.addAll(TcpKinds.of("etcd", links));
        return faults;
    }

    private static boolean isLeader(EtcdServer member) {
        try (InputStream metrics = URI.create(member.uri() + "/metrics").toURL().openStream()) {
            return new String(metrics.readAllBytes(), UTF_8).contains("\netcd_server_is_leader 1\n");
        } catch (IOException e) {
            return false; // it is down
        }
    }

    /** Raises the alarm of a member that has reached its storage quota. */
    private Mono<Void> full(RandomGenerator random) {
        return FunctionFault.during(
                FunctionFault.between(random, 50, 900),
                log.alarm(AlarmAction.ACTIVATE),
                log.alarm(AlarmAction.DEACTIVATE));
    }

    @Override
    public void close() {
        log.close();
        links.forEach(link -> link.proxy().close());
        members.forEach(EtcdServer::close);
    }
}
