package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.shared.internal.Checks;
import io.reactivelock.shared.internal.SignalSubscribers;
import io.reactivelock.shared.internal.TypedInput;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.LossSignals;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.zookeeper.KeeperException.ConnectionLossException;
import org.apache.zookeeper.KeeperException.SessionExpiredException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.data.ACL;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A lock backend for Apache ZooKeeper 3.7 or newer.
 *
 * <pre>{@code
 * ZooKeeperLockBackend backend = ZooKeeperLockBackend.create("zk1:2181,zk2:2181,zk3:2181");
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>One session holds all locks of a backend, and opens on first use. Waiters use a second, shorter session, and the
 * directory a third. Results arrive on Reactor's parallel scheduler; do not block it. This class is thread-safe.
 *
 * <p>{@linkplain Consistency#LINEARIZABLE No failover grants a lock twice}. If the session expires, all its leases are
 * lost, and the next call opens a new session. A dead process keeps its locks for the session timeout, regardless of
 * their lease times.
 *
 * <p>{@link #close()} ends the sessions. Unreleased leases last until their lease time ends.
 *
 * <p>See {@code docs/stores/zookeeper.md} for stored data, permissions and limits.
 */
public final class ZooKeeperLockBackend implements LockBackend, WaitQueue, LossSignals {
    private static final Duration DEFAULT_SESSION_TIMEOUT = Duration.ofSeconds(40);
    private static final Duration MIN_SESSION_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration MAX_SESSION_TIMEOUT = ZooKeeperDirectory.LONGEST_TIMEOUT;
    private static final Duration MILLISECOND = Duration.ofMillis(1);

    private final Connector connector;
    private final Duration sessionTimeout;
    private final List<ACL> acl;
    private final LeaseTimes leaseTimes;
    private final SignalSubscribers<WaitSignal> signals = new SignalSubscribers<>();
    private final SignalSubscribers<Holder> losses = new SignalSubscribers<>();
    private final CurrentSession<LockSession> sessions;
    private final LockNotes notes;
    private final ZooKeeperDirectory directory;

    /** A factory for ZooKeeper handles, for example with TLS or credentials. */
    @FunctionalInterface
    public interface Connector {
        /**
         * Opens a handle. The backend calls this method once per session, on a thread that may block.
         *
         * @param sessionTimeoutMillis the session timeout to request, in milliseconds
         * @param watcher the watcher to set as the handle's default watcher
         * @return a new handle, which the backend closes
         * @throws IOException if the handle cannot be opened
         */
        ZooKeeper connect(int sessionTimeoutMillis, Watcher watcher) throws IOException;
    }

    private ZooKeeperLockBackend(Connector connector, Duration sessionTimeout, List<ACL> acl) {
        this.connector = connector;
        this.sessionTimeout = sessionTimeout;
        this.acl = acl;
        leaseTimes = new LeaseTimes(MILLISECOND, EarliestExpiry.longestLease(sessionTimeout), MILLISECOND);
        sessions = new CurrentSession<>(
                () -> new LockSession(connector, sessionTimeout, acl, signals, losses),
                LockSession::isOver,
                LockSession::close);
        notes = new ZooKeeperNotes(sessions);
        directory = new ZooKeeperDirectory(connector, sessionTimeout, acl);
    }

    /**
     * Creates a backend that opens its own handles.
     *
     * @param connectString hosts and ports with an optional chroot, which must exist: {@code zk1:2181,zk2:2181/shop}
     * @return the backend
     * @throws IllegalArgumentException if the connect string is invalid
     */
    public static ZooKeeperLockBackend create(String connectString) {
        String servers = TypedInput.parseAddress(
                Objects.requireNonNull(connectString, "connectString"),
                ZooKeeperLockBackend::requireValid,
                "the connect string must be host:port,host:port with an optional /chroot, and without credentials");
        return create((millis, watcher) -> new ZooKeeper(servers, millis, watcher));
    }

    /** ZooKeeper would mistake credentials for a part of the host name, and log them. */
    private static String requireValid(String connectString) {
        if (new ConnectStringParser(connectString).getServerAddresses().isEmpty()
                || connectString.matches("[^/]*@.*")) {
            throw new IllegalArgumentException();
        }
        return connectString;
    }

    /**
     * Creates a backend that gets its handles from your connector.
     *
     * <pre>{@code
     * ZooKeeperLockBackend backend = ZooKeeperLockBackend.create((timeout, watcher) -> {
     *     ZooKeeper handle = new ZooKeeper("zk1:2281", timeout, watcher, tls);
     *     handle.addAuthInfo("digest", "shop:secret".getBytes(StandardCharsets.UTF_8));
     *     return handle;
     * });
     * }</pre>
     *
     * @param connector opens the handles
     * @return the backend
     */
    public static ZooKeeperLockBackend create(Connector connector) {
        return new ZooKeeperLockBackend(
                Objects.requireNonNull(connector, "connector"), DEFAULT_SESSION_TIMEOUT, ZooDefs.Ids.OPEN_ACL_UNSAFE);
    }

    /**
     * Sets how long the servers keep the session and the locks of a silent client. A lease time can be at most three
     * quarters of this timeout.
     *
     * <p>The timeout must be at least twice the servers' {@code tickTime}, which is 2 s by default. The servers cap it
     * at their {@code maxSessionTimeout}, 40 s by default. Lease times that exceed three quarters of the capped timeout
     * are rejected.
     *
     * @param value 1 s to 1 day; default 40 s
     * @return a copy with its own session; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public ZooKeeperLockBackend sessionTimeout(Duration value) {
        Checks.inRange("sessionTimeout", value, MIN_SESSION_TIMEOUT, MAX_SESSION_TIMEOUT);
        return new ZooKeeperLockBackend(connector, value, acl);
    }

    /**
     * Sets the ACL of the nodes that this backend creates. All clients of a lock need all permissions.
     *
     * @param value the ACL; the default, {@code ZooDefs.Ids.OPEN_ACL_UNSAFE}, allows any client everything. Use
     *     {@code CREATOR_ALL_ACL} if your handles log in
     * @return a copy with its own session; use it instead of this backend
     */
    public ZooKeeperLockBackend acl(List<ACL> value) {
        return new ZooKeeperLockBackend(connector, sessionTimeout, List.copyOf(value));
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        // The client may learn of a dead connection or session only by this request. The holder identifies the repeat.
        // A node is gone with its session, but can outlive a connection. (A12, A13)
        Mono<AttemptResult> once = call(command.name(), places -> places.tryAcquire(command));
        Mono<AttemptResult> attempt =
                once.onErrorResume(failure -> failure.getCause() instanceof SessionExpiredException, expired -> once);
        // The handle also fails the requests that arrive while it clears the lost connection, so the repeat waits.
        Mono<AttemptResult> repeat = attempt.delaySubscription(QueueRequests.RETRY_DELAY);
        return attempt.onErrorResume(
                failure -> failure.getCause() instanceof ConnectionLossException,
                lost -> repeat.onErrorMap(LockBackendException.class, LockBackendException::asUnknown));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return call(command.name(), places -> places.ask(command, checkInterval));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return renewals.isEmpty()
                ? Flux.empty()
                : call(renewals.get(0).name(), places -> places.renew(renewals)).flatMapIterable(results -> results);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return call(name, places -> places.release(name, holder));
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return call(name, places -> places.leave(name, holder));
    }

    private <T> Mono<T> call(String lockName, Function<Places, Mono<T>> request) {
        return sessions.call(lockName, locks -> request.apply(locks.places));
    }

    @Override
    public Flux<WaitSignal> signals() {
        return signals.flux(List.of(new WaitSignal.Recheck()));
    }

    @Override
    public Flux<Holder> losses() {
        return losses.flux(List.of());
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return Optional.of(this);
    }

    @Override
    public Optional<LossSignals> lossSignals() {
        return Optional.of(this);
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.of(notes);
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(directory);
    }

    @Override
    public Consistency consistency() {
        return Consistency.LINEARIZABLE;
    }

    @Override
    public LeaseTimes leaseTimes() {
        return leaseTimes;
    }

    @Override
    public Mono<Void> ping() {
        return sessions.call("ping", locks -> locks.session.requests.catchUp().then());
    }

    /** Ends the sessions. Unreleased leases last until their lease time ends. */
    @Override
    public Mono<Void> close() {
        return Mono.whenDelayError(sessions.close(), directory.close());
    }
}
