package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** The settings that decide how a session is checked. Each connection is asked once. Thread-safe. */
final class MySqlSettings {
    /** A variable that the server lacks has no row, whereas a SELECT of it would fail. */
    private static final String ASK = "SHOW SESSION VARIABLES WHERE Variable_name IN ('wsrep_provider',"
            + " 'group_replication_group_name', 'innodb_snapshot_isolation', 'pseudo_thread_id')";

    /**
     * @param isInCluster whether other nodes may write too
     * @param hasSnapshotIsolation whether MariaDB refuses to lock a row that is newer than the transaction's snapshot
     * @param sessionId the server's own id of the session, which differs from the greeting of a proxy
     */
    record OfSession(boolean isInCluster, boolean hasSnapshotIsolation, String sessionId) {}

    private final MySqlErrors errors;

    /** Kept for each connection, because a new one can lead to another server. */
    private final Map<Object, OfSession> known = Collections.synchronizedMap(new WeakHashMap<>());

    MySqlSettings(MySqlErrors errors) {
        this.errors = errors;
    }

    Mono<OfSession> of(MonitoredSession<?> link, String what) {
        Object session = link.session().identity();
        OfSession settings = known.get(session);
        return settings != null
                ? Mono.just(settings)
                : link.send(ASK)
                        .onErrorMap(e -> errors.own(what, Stage.OPEN, e))
                        .map(MySqlSettings::read)
                        .doOnNext(found -> known.put(session, found));
    }

    private static OfSession read(Reply reply) {
        Map<String, String> values = new HashMap<>();
        reply.rows().forEach(row -> values.put(String.valueOf(row.get(0)), Objects.toString(row.get(1), "")));
        return new OfSession(
                Stream.of("wsrep_provider", "group_replication_group_name")
                        .map(name -> values.getOrDefault(name, ""))
                        .anyMatch(value -> !value.isEmpty() && !value.equalsIgnoreCase("none")),
                "ON".equals(values.get("innodb_snapshot_isolation")),
                values.getOrDefault("pseudo_thread_id", ""));
    }
}
