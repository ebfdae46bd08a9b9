package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * The base of the contracts: a database, a guard, and sessions that end with the test and leave nothing open.
 *
 * <p>The tests of a contract run on every pair of driver and database. Its subclasses {@code OnPostgres} and {@code
 * OnMySql} add the tests of one database, which run with every driver.
 */
public abstract class GuardContract<D extends GuardDatabase> {
    static final String SERIALISATION_FAILURE = "40001";
    static final String READ_COMMITTED = "READ COMMITTED";
    static final String DELETE_NONE = "DELETE FROM log WHERE false";

    /** The options of every guard that a test opens, without background work. A test changes only what it is about. */
    static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(PATIENCE.multipliedBy(2))
            .lockTimeout(PATIENCE)
            .idleInTransactionTimeout(PATIENCE);

    static final FencingGuardOptions SHORT_WAIT = PATIENT.lockTimeout(Duration.ofMillis(50));

    /** Reactor's scheduler has ten threads for each core, which tests that wait side by side would use up. */
    private static final Scheduler WAITING =
            Schedulers.newBoundedElastic(Integer.MAX_VALUE, Integer.MAX_VALUE, "blocking step", 5, true);

    protected final String resource = Database.resource();
    protected final FencingToken first = Database.token(33);
    protected final FencingToken second = Database.token(34);
    protected final D database;

    private final GuardPair<D> pair;
    private final List<GuardSubject> subjects = new ArrayList<>();
    private final List<GuardSession> sessions = new CopyOnWriteArrayList<>();
    private final List<TcpProxy> proxies = new ArrayList<>();

    protected GuardSubject guard;

    protected GuardContract(GuardPair<D> pair) {
        this.pair = pair;
        this.database = pair.database().isShared() ? SpareDatabases.borrow(pair.database()) : pair.database();
        this.guard = opened(database, Map.of());
    }

    @AfterEach
    void leavesNothingBehind() { // G7, C5
        try {
            if (database instanceof MySqlGuardDatabase) {
                GuardSession last = Objects.requireNonNull(await(subjects.get(0).borrow()));
                sessions.add(last);
                MySqlGuardDatabase.assertUnchanged(last);
            }
        } finally {
            proxies.forEach(TcpProxy::close);
            // some were cut off, and some are closed already
            sessions.forEach(session -> await(session.close().onErrorComplete()));
            subjects.forEach(subject -> await(subject.close().onErrorComplete()));
        }
        database.awaitIdle();
        SpareDatabases.giveBack(pair.database(), database);
    }

    protected final GuardSubject opened(D other, Map<String, String> settings) {
        return opened(other, other.host(), other.port(), 8, settings);
    }

    protected final GuardSubject opened(D other, String host, int port, int connections, Map<String, String> settings) {
        GuardSubject subject =
                pair.driver().open(other, host, port, connections, settings).with(PATIENT);
        subjects.add(subject);
        return subject;
    }

    /** Returns a guard with one connection, so that all calls use the same session. */
    protected final GuardSubject single(D other) {
        return opened(other, other.host(), other.port(), 1, Map.of());
    }

    @SuppressWarnings("unchecked") // each database returns its own type
    final D empty() {
        return (D) database.empty();
    }

    @SuppressWarnings("unchecked") // each database returns its own type
    final D another() {
        return (D) database.another();
    }

    /** Returns a guard with the right to create triggers. */
    @SuppressWarnings("unchecked") // each database returns its own type
    final GuardSubject owner() {
        return database.owner() == database ? guard : opened((D) database.owner(), Map.of());
    }

    final GuardSubject behind(TcpProxy proxy, int connections) {
        return opened(database, proxy.host(), proxy.port(), connections, Map.of());
    }

    final TcpProxy proxy() {
        TcpProxy proxy = TcpProxy.to(database.host(), database.port());
        proxies.add(proxy);
        return proxy;
    }

    final GuardSubject at(String isolation) {
        return opened(database, Map.of(GuardDatabase.ISOLATION, isolation));
    }

    final GuardSession connect(GuardSubject subject) {
        GuardSession session = subject.connect();
        sessions.add(session);
        return session;
    }

    final GuardSession begin(String isolation) {
        return begin(guard, isolation);
    }

    final GuardSession begin(GuardSubject subject, String isolation) {
        GuardSession session = connect(subject);
        await(database.begin(session, isolation));
        return session;
    }

    /** Returns an open transaction that has passed the check. */
    final GuardSession checked(String name, FencingToken token) {
        GuardSession session = begin(READ_COMMITTED);
        await(guard.check(session, name, token));
        return session;
    }

    /** Starts a call, and waits until its work has inserted a row. The work stays open until the sink ends. */
    final Mono<String> open(Function<Function<GuardSession, Mono<String>>, Mono<String>> call, Sinks.Empty<Void> end) {
        Sinks.Empty<Void> inserted = Sinks.empty();
        Mono<String> result = start(call.apply(session -> insert(session)
                .doOnSuccess(done -> inserted.tryEmitEmpty())
                .then(end.asMono())
                .thenReturn("done")));
        await(Mono.firstWithSignal(inserted.asMono(), result.then()));
        return result;
    }

    protected static <T> Mono<T> borrowing(GuardSubject subject, Function<GuardSession, Mono<T>> work) {
        return Mono.usingWhen(subject.borrow(), work, GuardSession::close);
    }

    final long sessionOf(GuardSubject single) {
        return borrowing(single, session -> session.number(database.sessionId()))
                .blockOptional(PATIENCE)
                .orElseThrow();
    }

    /** Inserts a row that {@link #written} counts. */
    protected final Mono<Void> insert(GuardSession session) {
        return session.run("INSERT INTO log (resource) VALUES ('" + resource + "')");
    }

    /** Inserts a row with a unique key, so that a second insert of the same operation fails. */
    final Mono<Void> insert(GuardSession session, String op) {
        return session.run("INSERT INTO log (resource, token, op) VALUES ('" + resource + "', 33, '" + op + "')");
    }

    final String countWritten() {
        return "SELECT count(*) FROM log WHERE resource = '" + resource + "'";
    }

    protected final long written() {
        return database.number(countWritten());
    }

    protected static <T> @Nullable T await(Mono<T> call) {
        return call.block(PATIENCE);
    }

    static <T> Mono<T> start(Mono<T> mono) {
        Mono<T> started = mono.cache();
        started.subscribe(value -> {}, failed -> {});
        return started;
    }

    /** Runs a blocking step away from the driver's threads. */
    static Mono<Void> blocking(Runnable step) {
        return Mono.<Void>fromRunnable(step).subscribeOn(WAITING);
    }

    /** Returns a client whose clock stands still, so that its leases last however slow the test is. */
    static LockClient withoutExpiry(ForgetfulBackend backend) {
        return LockClient.create(backend, LockClientOptions.defaults().scheduler(VirtualTimeScheduler.create()));
    }

    /** Forwards one round trip at a time until the call has taken effect, and withholds the last reply. */
    final void withholdLastReply(TcpProxy proxy, Runnable start, BooleanSupplier hasEffect) {
        Runnable next = start;
        do {
            proxy.holdRequests();
            long requested = proxy.requestBytes();
            next.run();
            await(proxy.whenRequestBytes(requested + 1));
            long replied = proxy.replyBytes();
            proxy.holdReplies();
            proxy.releaseRequests();
            await(proxy.whenReplyBytes(replied + 1));
            database.awaitNoStatement();
            next = proxy::releaseReplies;
        } while (!hasEffect.getAsBoolean());
    }

    final void awaitBorrowed(int connections) {
        waitUntil(() -> guard.borrowed() == connections);
    }

    /** Returns the error of a call, which must fail without a value. */
    static Throwable failure(Mono<?> call) {
        Signal<?> signal = call.materialize().blockOptional(PATIENCE).orElseThrow();
        assertThat(signal.isOnError())
                .describedAs("expected an error, but got %s", signal)
                .isTrue();
        return Objects.requireNonNull(signal.getThrowable());
    }

    static void allFail(Flux<? extends Mono<?>> calls, Consumer<Throwable> assertion) {
        calls.toIterable().forEach(call -> assertion.accept(failure(call)));
    }

    protected static void assertFails(Mono<?> call, Kind kind, String... message) {
        assertKind(failure(call), kind, message);
    }

    static void assertKind(Throwable error, Kind kind, String... message) {
        assertThat(error)
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.kind()).describedAs(e.getMessage()).isEqualTo(kind));
        List.of(message).forEach(assertThat(error)::hasMessageContaining);
    }

    static void assertStale(Mono<?> call, long highest) {
        assertThat(stale(failure(call)).highest()).isEqualTo(highest);
    }

    static StaleTokenException stale(Throwable error) {
        assertThat(error).isInstanceOf(StaleTokenException.class);
        return (StaleTokenException) error;
    }

    final void assertState(Throwable error, String state) {
        assertThat(error).isNotInstanceOf(FencingException.class);
        assertThat(guard.sqlState(error)).describedAs("%s", error).isEqualTo(state);
    }

    /** Asserts that a method throws at call time, with the rule in the message. */
    final void assertRejected(Supplier<?> call, String rule) {
        assertThat(guard.thrownBy(call))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(rule);
    }
}
