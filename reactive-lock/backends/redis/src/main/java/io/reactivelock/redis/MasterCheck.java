package io.reactivelock.redis;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulConnection;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Rejects the replies of a writable replica. A normal replica answers READONLY, but with {@code replica-read-only no}
 * it accepts writes and later loses them. So this check asks for the server's role after each connect and reconnect,
 * and no reply counts until the role is known. A server that refuses INFO counts as a master. (A8)
 *
 * <p>A replica is asked again at each use, because a promotion does not close its connections.
 */
final class MasterCheck extends ServerWatch {
    private enum Role {
        MASTER,
        WRITABLE_REPLICA,
        /** The connection broke before the reply came. */
        UNKNOWN
    }

    private final boolean enabled;

    /** The role of the connected server; incomplete until the server has replied. */
    private volatile CompletableFuture<Role> role = new CompletableFuture<>();

    /** The predecessor of the watched connection. Its end says nothing about the new server. */
    private volatile @Nullable Object retired;

    private MasterCheck(boolean enabled) {
        this.enabled = enabled;
    }

    static MasterCheck of(RedisTopology topology) {
        return topology == RedisTopology.ONE_MASTER ? new MasterCheck(true) : trusting();
    }

    /** Returns a check that never asks. A replica in a Cluster redirects every write. */
    static MasterCheck trusting() {
        MasterCheck trusting = new MasterCheck(false);
        trusting.role.complete(Role.MASTER);
        return trusting;
    }

    /** Emits whether the server answers and is not known to be a replica. Never fails. */
    static Mono<Boolean> reachesMaster(StatefulConnection<String, String> connection) {
        return replication(connection).map(info -> !isReplica(info)).onErrorReturn(false);
    }

    /** Emits the server's {@code INFO replication}, or an empty string if it refuses. Fails if it does not answer. */
    static Mono<String> replication(StatefulConnection<String, String> connection) {
        return RedisScript.send(
                        connection, MasterRead.INFO, () -> RedisScript.args().add("replication"))
                .defaultIfEmpty("")
                .onErrorReturn(RedisCommandExecutionException.class, "");
    }

    static boolean isReplica(String replication) {
        return replication.contains("role:slave");
    }

    @Override
    void watch(StatefulConnection<String, String> connection) {
        if (enabled) {
            retired = watched;
            super.watch(connection);
        }
    }

    @Override
    public void onRedisDisconnected(RedisChannelHandler<?, ?> broken) {
        CompletableFuture<Role> last;
        synchronized (this) {
            if (broken == retired) {
                return;
            }
            last = role;
            role = new CompletableFuture<>();
        }
        last.complete(Role.UNKNOWN);
    }

    @Override
    void ask(StatefulConnection<String, String> connection) {
        CompletableFuture<Role> answer = new CompletableFuture<>();
        replace(answer);
        replication(connection)
                .map(MasterCheck::parseRole)
                .onErrorReturn(Role.UNKNOWN)
                .subscribe(answer::complete);
    }

    /** Fails the replies that still wait for the old role, because the new role may belong to another server. */
    private void replace(CompletableFuture<Role> next) {
        CompletableFuture<Role> last;
        synchronized (this) {
            last = role;
            role = next;
        }
        last.complete(Role.UNKNOWN);
    }

    private static Role parseRole(String replication) {
        boolean writable = isReplica(replication) && replication.contains("slave_read_only:0");
        return writable ? Role.WRITABLE_REPLICA : Role.MASTER;
    }

    boolean isMaster() {
        return role.getNow(Role.UNKNOWN) == Role.MASTER;
    }

    /** Returns the reason why the connection cannot take a command now, or null if it can. */
    @Nullable
    RedisException refusal(StatefulConnection<String, String> connection) {
        if (!connection.isOpen()) {
            return RedisErrors.notConnected(connection);
        }
        Role known = role.getNow(Role.MASTER);
        if (known == Role.MASTER) {
            return null;
        }
        ask(connection);
        return known == Role.WRITABLE_REPLICA
                ? new RedisCommandExecutionException("READONLY it is a replica with replica-read-only no")
                : RedisErrors.notConnected(connection);
    }

    /** Emits a reply once its server is known to be a master. Fails otherwise, because a replica loses the write. */
    Mono<String> confirm(String reply) {
        return isMaster()
                ? Mono.just(reply)
                : Mono.fromFuture(role, true)
                        .filter(known -> known == Role.MASTER)
                        .map(master -> reply)
                        .switchIfEmpty(Mono.error(() -> new RedisException("the answer of a replica does not count")));
    }
}
