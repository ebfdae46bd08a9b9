package io.reactivelock.zookeeper;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.io.IOException;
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
import reactor.core.Disposable;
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
    /**
     * The longest timeout that any backend requests. The servers cut it to their {@code maxSessionTimeout}. Nodes do
     * not record their lease time, so that timeout is the only bound for the leases of all clients.
     */
    static final Duration LONGEST_TIMEOUT = Duration.ofDays(1);

    private static final int READS_AT_ONCE = 8;

    private final Callable<Session> open;
    private final CurrentSession<Session> sessions;
    private final LockNames names = new LockNames();

    ZooKeeperDirectory(Connector connector, Duration patience, List<ACL> acl) {
        open = () -> openLongest(connector, patience, acl);
        sessions = new CurrentSession<>(open, Session::isOver, Session::close);
    }

    /** Gives up without a first reply in time. The handle would wait for a silent server for its share of a day. */
    private static Session openLongest(Connector connector, Duration patience, List<ACL> acl) throws IOException {
        Session session = new Session(connector, LONGEST_TIMEOUT, acl);
        Disposable connecting = Mono.delay(patience)
                .filter(due -> session.handle.getSessionId() == 0)
                .subscribe(due -> session.abandon());
        session.listen(event -> {}, connecting::dispose);
        return session;
    }

    private <T> Mono<T> call(String what, Function<Session, Mono<T>> request) {
        return sessions.call(
                what,
                session -> session.requests
                        .catchUp()
                        .flatMap(synced -> request.apply(session))
                        .onErrorMap(NoNodeException.class, e -> changesHands(what, e))
                        // These sessions have no leases, and also end if a server stays silent.
                        .onErrorMap(SessionExpiredException.class, e -> noReply(what, e)));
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

    private static Mono<ListedLock> inspect(Session session, String name) {
        return StoredGrant.read(session.requests, name)
                .map(grant -> grant.listed(EarliestExpiry.longestLease(session.timeout())));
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
    private static Mono<ListedLock> listed(Session session, String name) {
        return inspect(session, name)
                .onErrorComplete(e -> e instanceof LockBackendException || e instanceof NoNodeException);
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        return call(name, session -> revoke(session, name, hold));
    }

    private Mono<Boolean> revoke(Session session, String name, ListedHold hold) {
        return StoredGrant.read(session.requests, name)
                .filter(grant -> grant.is(hold))
                .flatMap(grant -> grant.isRevoked()
                        ? Mono.just(true)
                        : replace(grant)
                                .flatMap(replaced -> replaced
                                        ? Mono.just(true)
                                        : session.requests.catchUp().then(revoke(session, name, hold))))
                .defaultIfEmpty(false);
    }

    /** Emits false if the node is gone, or a token was raised since the read. */
    private Mono<Boolean> replace(StoredGrant grant) {
        // Closing the session would free the lock, so every outcome abandons it.
        return Mono.using(open, keeper -> replace(keeper.requests, grant), Session::abandon)
                .subscribeOn(Schedulers.boundedElastic());
    }

    private static Mono<Boolean> replace(Requests keeper, StoredGrant grant) {
        String token = LockQueue.token(grant.lockName());
        return keeper.catchUp()
                .then(keeper.replace(
                        grant.path(), grant.standInPath(), grant.standInData(), token, grant.tokenVersion()))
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
                session -> StoredGrant.read(session.requests, name)
                        .filter(grant -> grant.isRevoked() && grant.is(hold))
                        .flatMap(grant -> session.requests
                                .delete(grant.path(), Requests.ANY_VERSION)
                                .onErrorComplete(NoNodeException.class))
                        .then());
    }

    Mono<Void> close() {
        return sessions.close();
    }
}
