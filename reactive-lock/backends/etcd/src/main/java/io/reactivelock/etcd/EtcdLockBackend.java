package io.reactivelock.etcd;

import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.reactivelock.Holder;
import io.reactivelock.etcd.internal.EtcdChannels;
import io.reactivelock.shared.internal.Checks;
import io.reactivelock.shared.internal.Texts;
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
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A lock backend for etcd 3.4 or newer, using gRPC.
 *
 * <pre>{@code
 * EtcdLockBackend backend = EtcdLockBackend.create("http://etcd-1:2379", "http://etcd-2:2379", "http://etcd-3:2379");
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>Calls go to one member until it fails or loses its leader, and then to the next.
 * {@linkplain Consistency#LINEARIZABLE No failover grants a lock twice}. You still need a fencing guard, because a
 * paused holder can write after its lease has ended.
 *
 * <p>Results arrive on the channels' threads, and signals on Reactor's parallel scheduler; do not block them. This
 * class is thread-safe.
 *
 * <p>{@link #close()} closes the channels that the backend has created. Your own stay open. The locks of a dead or
 * closed client become free up to three seconds after their lease time. A new leader restarts that time.
 *
 * <p>See {@code docs/stores/etcd.md} for stored data, permissions and limits.
 */
public final class EtcdLockBackend implements LockBackend, WaitQueue {
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofSeconds(1), Duration.ofDays(365), Duration.ofSeconds(1));
    private static final Duration DEFAULT_REPLY_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration MIN_REPLY_TIMEOUT = Duration.ofMillis(1);
    private static final Duration MAX_REPLY_TIMEOUT = Duration.ofDays(1);
    private static final String DEFAULT_KEY_PREFIX = "lock/";
    private static final Pattern KEY_PREFIX = Pattern.compile("[\\w.:/-]{1,64}");
    private static final int DEFAULT_PORT = 2379;

    private final Settings settings;
    private final ClientClock clock = new ClientClock();
    private final KeepAlive keepAlive;
    private final KeyWatches watches;
    private final LeasePool leases;
    private final LockEntries entries;
    private final EntryEnds ends;
    private final EtcdGrants grants;
    private final EtcdRenewals renewals;
    private final EtcdQueue queue;
    private final EtcdLosses losses;
    private final EtcdNotes notes;
    private final EtcdDirectory directory;

    /**
     * @param channels one channel per member
     * @param own the channels that the backend has created and must close
     */
    private record Settings(
            List<? extends Channel> channels,
            List<ManagedChannel> own,
            String keyPrefix,
            Duration replyTimeout,
            @Nullable String user,
            @Nullable String password) {}

    private EtcdLockBackend(Settings settings) {
        this.settings = settings;
        EtcdKeys keys = new EtcdKeys(settings.keyPrefix, UUID.randomUUID().toString());
        EtcdMembers anybodys = new EtcdMembers(settings.channels, settings.replyTimeout, null);
        EtcdMembers members = settings.user == null || settings.password == null
                ? anybodys
                : anybodys.as(settings.user, settings.password);
        keepAlive = new KeepAlive(members, keys);
        watches = new KeyWatches(members);
        leases = new LeasePool(members, keepAlive, clock);
        entries = new LockEntries(members, keys, leases, watches);
        ends = new EntryEnds(entries, clock);
        grants = new EtcdGrants(entries, leases);
        renewals = new EtcdRenewals(entries, keepAlive, ends);
        queue = new EtcdQueue(entries, leases, grants);
        losses = new EtcdLosses(keys, leases, watches);
        notes = new EtcdNotes(members, keys, leases, clock);
        directory = new EtcdDirectory(members, keys, entries);
    }

    /**
     * Creates a backend that opens and closes its own channels.
     *
     * @param endpoints the client URLs of the members, such as {@code http://etcd-1:2379}; {@code https} uses TLS with
     *     the JVM's trust store
     * @return the backend
     * @throws IllegalArgumentException if there is no endpoint, or an endpoint is not such a URL
     */
    public static EtcdLockBackend create(String... endpoints) {
        requireSome(endpoints.length);
        List<ManagedChannel> own =
                Arrays.stream(endpoints).map(EtcdLockBackend::channel).toList();
        return new EtcdLockBackend(new Settings(own, own, DEFAULT_KEY_PREFIX, DEFAULT_REPLY_TIMEOUT, null, null));
    }

    /**
     * Creates a backend on your channels, for example to use your own certificates or another transport.
     *
     * @param members one channel per member, never closed by the backend; set {@code keepAliveTime} on each, so that a
     *     silent connection is detected
     * @return the backend
     * @throws IllegalArgumentException if the list is empty
     */
    public static EtcdLockBackend create(List<? extends Channel> members) {
        requireSome(members.size());
        return new EtcdLockBackend(
                new Settings(List.copyOf(members), List.of(), DEFAULT_KEY_PREFIX, DEFAULT_REPLY_TIMEOUT, null, null));
    }

    private static void requireSome(int members) {
        if (members == 0) {
            throw new IllegalArgumentException("at least one etcd member is required");
        }
    }

    private static ManagedChannel channel(String endpoint) {
        String rule = "endpoint must be http://host:port or https://host:port";
        URI uri = TypedInput.parseAddress(endpoint, URI::create, rule);
        boolean secure = "https".equals(uri.getScheme());
        if (uri.getHost() == null || !(secure || "http".equals(uri.getScheme()))) {
            throw new IllegalArgumentException(rule);
        }
        ChannelCredentials credentials = secure ? TlsChannelCredentials.create() : InsecureChannelCredentials.create();
        int port = uri.getPort() == -1 ? DEFAULT_PORT : uri.getPort();
        return EtcdChannels.open(uri.getHost(), port, credentials);
    }

    /**
     * Sets the credentials for a cluster with authentication. The user needs read and write access to the key prefix.
     *
     * @param user the user name
     * @param password the password
     * @return a copy on the same channels; use it instead of this backend
     */
    public EtcdLockBackend credentials(String user, String password) {
        return new EtcdLockBackend(new Settings(
                settings.channels,
                settings.own,
                settings.keyPrefix,
                settings.replyTimeout,
                Objects.requireNonNull(user, "user"),
                Objects.requireNonNull(password, "password")));
    }

    /**
     * Sets the prefix of all keys.
     *
     * @param value 1 to 64 ASCII letters, digits and {@code . _ : / -}; default {@code lock/}
     * @return a copy on the same channels; use it instead of this backend
     * @throws IllegalArgumentException if the prefix has other characters or another length
     */
    public EtcdLockBackend keyPrefix(String value) {
        if (!KEY_PREFIX.matcher(value).matches()) {
            throw new IllegalArgumentException(
                    "keyPrefix must be 1 to 64 letters, digits and . _ : / -, but was " + Texts.quoted(value));
        }
        return new EtcdLockBackend(new Settings(
                settings.channels, settings.own, value, settings.replyTimeout, settings.user, settings.password));
    }

    /**
     * Sets how long a call waits for its reply. After a timeout, the next call goes to another member.
     *
     * <p>Choose less than a third of your lease times, so that a renewal at a failed member is retried in time.
     *
     * @param value 1 ms to 1 day; default 5 s
     * @return a copy on the same channels; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public EtcdLockBackend replyTimeout(Duration value) {
        Checks.inRange("replyTimeout", value, MIN_REPLY_TIMEOUT, MAX_REPLY_TIMEOUT);
        return new EtcdLockBackend(new Settings(
                settings.channels, settings.own, settings.keyPrefix, value, settings.user, settings.password));
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return grants.tryAcquire(command).doOnNext(result -> ends.answered(command, result));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return queue.enqueue(command, checkInterval).doOnNext(result -> ends.answered(command, result));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> due) {
        return renewals.renew(due);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return entries.release(name, holder).doOnSubscribe(sent -> ends.forget(holder));
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return queue.leave(name, holder).doOnSubscribe(sent -> ends.forget(holder));
    }

    @Override
    public Flux<WaitSignal> signals() {
        return queue.signals();
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return Optional.of(this);
    }

    @Override
    public Optional<LossSignals> lossSignals() {
        return Optional.of(losses);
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
        return LEASE_TIMES;
    }

    @Override
    public void start(Scheduler scheduler) {
        clock.use(scheduler);
    }

    /** Sends a linearizable read, which needs a leader and a majority of the members. */
    @Override
    public Mono<Void> ping() {
        return keepAlive.term("ping").then();
    }

    /** Revokes the unused etcd leases, and closes the channels that the backend has created. */
    @Override
    public Mono<Void> close() {
        return leases.close().doFinally(end -> {
            ends.close();
            watches.close();
            settings.own.forEach(ManagedChannel::shutdown);
        });
    }
}
