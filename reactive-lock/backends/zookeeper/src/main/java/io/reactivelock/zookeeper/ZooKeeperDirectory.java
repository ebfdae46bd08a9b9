package io.reactivelock.zookeeper;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.zookeeper.KeeperException.BadVersionException;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.KeeperException.NodeExistsException;
import org.apache.zookeeper.KeeperException.SessionExpiredException;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Shows and revokes locks, on a session of its own: an oversized reply breaks its connection, and must not disturb a
 * lease.
 *
 * <p>A revocation replaces the holder's node by a stand-in with the same number, and so the same place. Another session
 * creates the stand-in, and is then abandoned. The servers end it after their longest timeout, which outlasts every
 * lease, whether the operator closes, crashes or runs on. (O3)
 */
final class ZooKeeperDirectory implements LockDirectory, LockListing {
    private static final int READS_AT_ONCE = 8;

    private final Callable<LongestSession> open;
    private final Sessions<LongestSession> sessions;
    private final LockNames names = new LockNames();

    ZooKeeperDirectory(Connector connector, Duration patience, List<ACL> acl) {
        open = () -> new LongestSession(connector, patience, acl);
        sessions = new Sessions<>(open);
    }

    private <T> Mono<T> call(String what, Function<LongestSession, Mono<T>> request) {
        return sessions.get()
                .flatMap(LongestSession::synced)
                .flatMap(request)
                .onErrorStop() // G11
                .onErrorMap(NoNodeException.class, e -> changesHands(what, e))
                // These sessions have no leases, and also end if a server stays silent.
                .onErrorMap(SessionExpiredException.class, e -> noReply(what, e))
                .onErrorMap(error -> ZooKeeperErrors.of(what, error))
                .publishOn(Schedulers.parallel());
    }

    private static LockBackendException noReply(String what, SessionExpiredException cause) {
        return new LockBackendException(what, Kind.UNKNOWN, "no reply from ZooKeeper before the session ended", cause);
    }

    private static LockBackendException changesHands(String name, NoNodeException cause) {
        return new LockBackendException(name, Kind.TRANSIENT, "the lock changes hands too fast to be read", cause);
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return call(name, session -> inspect(session, name));
    }

    private static Mono<ListedLock> inspect(LongestSession session, String name) {
        return StoredGrant.read(session.requests(), name).map(grant -> grant.listed(session.longestLease()));
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(this);
    }

    @Override
    public Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        LockNames.Cursor from = cursor == null ? null : LockNames.Cursor.parse(cursor);
        return call(
                "list",
                session -> names.step(session, prefix, from)
                        .flatMap(step -> Flux.fromIterable(step.names())
                                .flatMapSequential(name -> listed(session, name), READS_AT_ONCE)
                                .collectList()
                                .map(locks -> new ListedPage(locks, step.next()))));
    }

    /** Omits a lock with a foreign node or without a lasting holder, so that it does not hide all other locks. */
    private static Mono<ListedLock> listed(LongestSession session, String name) {
        return inspect(session, name)
                .onErrorComplete(e -> e instanceof LockBackendException || e instanceof NoNodeException);
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        return call(name, session -> revoke(session, name, hold));
    }

    private Mono<Boolean> revoke(LongestSession session, String name, ListedHold hold) {
        return StoredGrant.read(session.requests(), name)
                .filter(grant -> grant.is(hold))
                .flatMap(grant -> grant.isRevoked()
                        ? Mono.just(true)
                        : replace(grant)
                                .flatMap(replaced -> replaced
                                        ? Mono.just(true)
                                        : session.synced().then(revoke(session, name, hold))))
                .defaultIfEmpty(false);
    }

    /** Emits false if the node is gone, or a token was raised since the read. */
    private Mono<Boolean> replace(StoredGrant grant) {
        // Closing the session would free the lock, so every outcome abandons it.
        return Mono.using(open, keeper -> keeper.synced().then(replace(keeper, grant)), LongestSession::abandon)
                .subscribeOn(Schedulers.boundedElastic());
    }

    private static Mono<Boolean> replace(LongestSession keeper, StoredGrant grant) {
        String token = LockQueue.token(grant.lockName());
        return Mono.fromFuture(
                        () -> keeper.requests()
                                .replace(grant.path(), grant.standInPath(), grant.text(), token, grant.tokenVersion()),
                        true)
                .thenReturn(true)
                .onErrorReturn(ZooKeeperDirectory::isOutdated, false);
    }

    private static boolean isOutdated(Throwable error) {
        return error instanceof NoNodeException
                || error instanceof BadVersionException
                || error instanceof NodeExistsException;
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        return call(
                name,
                session -> StoredGrant.read(session.requests(), name)
                        .filter(grant -> grant.isRevoked() && grant.is(hold))
                        .flatMap(grant -> Mono.fromFuture(session.requests().delete(grant.path()), true)
                                .onErrorComplete(NoNodeException.class))
                        .then());
    }

    Mono<Void> close() {
        return sessions.close();
    }
}
