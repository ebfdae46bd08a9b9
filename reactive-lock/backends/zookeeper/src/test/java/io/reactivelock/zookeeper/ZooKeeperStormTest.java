package io.reactivelock.zookeeper;

import static io.reactivelock.Waiting.waitUntil;

import io.reactivelock.testkit.LockStorm;
import io.reactivelock.testservers.TcpProxy;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs a {@link LockStorm} that kills servers, most often the leader, and disturbs connections. */
@Tag("nightly")
class ZooKeeperStormTest {
    @Test
    @Timeout(3_600)
    @DisplayName("H3, H5, D1: while servers and connections fail, a lock has one holder at a time, and tokens rise")
    void keepsLocksExclusiveWhileServersFail() {
        LockStorm storm = new LockStorm(Duration.ofSeconds(3), Duration.ofMillis(10));
        try (ZooKeeperEnsemble servers = ZooKeeperEnsemble.start(3)) {
            waitUntil("a leader", () -> servers.leader().isPresent());
            List<TcpProxy> proxies = servers.members().stream()
                    .map(address -> address.split(":", -1))
                    .map(address -> TcpProxy.to(address[0], Integer.parseInt(address[1])))
                    .toList();
            String addresses = proxies.stream()
                    .map(proxy -> proxy.host() + ":" + proxy.port())
                    .collect(Collectors.joining(","));
            storm.expectExclusion(
                    () -> ZooKeeperLockBackend.create(addresses).sessionTimeout(Duration.ofSeconds(4)),
                    random -> disturb(servers, proxies, random));
            proxies.forEach(TcpProxy::close);
        }
    }

    private static void disturb(ZooKeeperEnsemble servers, List<TcpProxy> proxies, Random random) {
        int member = random.nextInt(proxies.size());
        int kind = random.nextInt(6);
        if (kind > 1) {
            proxies.get(member).disturb(random);
            return;
        }
        int killed = kind == 0 ? servers.leader().orElse(member) : member;
        servers.kill(killed);
        LockStorm.pause(Duration.ofSeconds(2), random);
        servers.restart(killed);
        LockStorm.pause(Duration.ofSeconds(4), random);
    }
}
