package io.reactivelock.chaos.fault;

import io.reactivelock.testservers.ZooKeeperMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** Ends the sessions of the workers, as if they had expired. */
final class ZooKeeperSessions {
    /** ZooKeeper derives the password of a session from this constant and the session's id. */
    private static final long SECRET = 0xB3415C00L;

    private static final int PASSWORD_LENGTH = 16;
    private static final Pattern WITH_NODES = Pattern.compile("(?m)^0x([0-9a-f]+):$");
    private static final int TIMEOUT_MILLIS = 4_000;
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private ZooKeeperSessions() {}

    /** Closes a session that has a lock, or waits for one. */
    static Mono<Void> closeOne(List<ZooKeeperMember> members, RandomGenerator random) {
        return Mono.fromCallable(() -> {
                    ZooKeeperMember member = members.get(random.nextInt(members.size()));
                    List<Long> sessions = WITH_NODES
                            .matcher(member.ask("dump"))
                            .results()
                            .map(found -> Long.parseUnsignedLong(found.group(1), 16))
                            .toList();
                    if (sessions.isEmpty()) {
                        throw new NotInjectedException("no session is known to have a node");
                    }
                    return close(member, sessions.get(random.nextInt(sessions.size())));
                })
                .subscribeOn(Schedulers.boundedElastic())
                .flatMap(closed -> closed);
    }

    private static Mono<Void> close(ZooKeeperMember member, long session) throws IOException {
        byte[] password = new byte[PASSWORD_LENGTH];
        new Random(session ^ SECRET).nextBytes(password);
        Sinks.One<KeeperState> answer = Sinks.one();
        ZooKeeper thief = new ZooKeeper(
                "127.0.0.1:" + member.port(),
                TIMEOUT_MILLIS,
                event -> answer.tryEmitValue(event.getState()),
                session,
                password);
        return answer.asMono()
                .timeout(PATIENCE)
                .publishOn(Schedulers.boundedElastic())
                .doFinally(end -> close(thief))
                .flatMap(state -> state == KeeperState.SyncConnected
                        ? Mono.empty()
                        : Mono.error(new NotInjectedException("the session could not be taken over: " + state)));
    }

    static void close(ZooKeeper handle) {
        try {
            handle.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
