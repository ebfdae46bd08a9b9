package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.fencing.internal.session.Reply;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/**
 * Caches the server variables that reveal a cluster, a proxy or snapshot isolation, and so decide which locks and
 * shortcuts a connection's token checks may use. It queries them once for each physical connection, when they are first
 * needed, and does not notice later changes. All connections of a guard share one instance. Thread-safe.
 */
final class MySqlSettingsCache {
    /** Reads the variables with SHOW, which skips those that the server lacks. A SELECT would fail. */
    private static final String QUERY = "SHOW SESSION VARIABLES WHERE Variable_name IN ('wsrep_provider',"
            + " 'group_replication_group_name', 'innodb_snapshot_isolation', 'pseudo_thread_id')";

    /**
     * The server variables of one connection.
     *
     * @param isInCluster whether Galera or Group Replication is configured, so that other nodes may write too
     * @param hasSnapshotIsolation whether MariaDB cannot lock a row that is newer than the transaction's snapshot
     * @param sessionId the server's own id of the session, which differs from the handshake of a proxy
     */
    record Settings(boolean isInCluster, boolean hasSnapshotIsolation, String sessionId) {}

    private final MySqlErrors errors;

    /** Kept for each connection, because a new one can lead to another server. */
    private final Map<Object, Settings> known = Collections.synchronizedMap(new WeakHashMap<>());

    MySqlSettingsCache(MySqlErrors errors) {
        this.errors = errors;
    }

    Mono<Settings> of(MonitoredSession<?> monitored, String description) {
        Object identity = monitored.session().identity();
        Settings settings = known.get(identity);
        return settings != null
                ? Mono.just(settings)
                : monitored
                        .send(QUERY)
                        .onErrorMap(e -> errors.translateGuardError(description, Stage.OPEN, e))
                        .map(MySqlSettingsCache::read)
                        .doOnNext(found -> known.put(identity, found));
    }

    private static Settings read(Reply reply) {
        Map<String, String> values = new HashMap<>();
        reply.rows().forEach(row -> values.put(String.valueOf(row.get(0)), Objects.toString(row.get(1), "")));
        return new Settings(
                Stream.of("wsrep_provider", "group_replication_group_name")
                        .map(name -> values.getOrDefault(name, ""))
                        .anyMatch(value -> !value.isEmpty() && !value.equalsIgnoreCase("none")),
                "ON".equals(values.get("innodb_snapshot_isolation")),
                values.getOrDefault("pseudo_thread_id", ""));
    }
}
