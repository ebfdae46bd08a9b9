package io.reactivelock.spring.internal.pools;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The application's pools on JDBC and R2DBC, with the settings and the steps that both drivers share. Thread-safe. */
public final class FencedPools implements PoolReport {
    /** The released name of this bean and of the pools' logger, which applications may have in their settings. */
    public static final String NAME = "io.reactivelock.spring.internal.FencedPools";

    private static final Duration REPLICA_POLL = Duration.ofMillis(20);

    private final List<PoolFence> fences = new CopyOnWriteArrayList<>();
    private final Map<String, PoolState> unreached = new ConcurrentSkipListMap<>();
    private final UnfencedMethodDetector methods = new UnfencedMethodDetector(this::hasFenced);
    private final AtomicBoolean hasSearched = new AtomicBoolean();
    private final boolean isOn;
    private final boolean isInMemory;
    private final List<String> excluded;
    private volatile Function<PoolFence, Mono<Void>> setUp = fence -> Mono.empty();
    private volatile FencingGuardOptions options = FencingGuardOptions.defaults();
    private volatile boolean hasStarted;
    private volatile boolean isUsed;

    /** Binds its settings manually, because the post-processors need them before property beans can be bound. */
    public FencedPools(Binder binder, boolean isInMemory) {
        this.isOn =
                binder.bind("reactive-lock.fencing.connections", Boolean.class).orElse(true);
        this.isInMemory = isInMemory;
        this.excluded = binder.bind("reactive-lock.fencing.exclude", Bindable.listOf(String.class))
                .orElse(List.of());
    }

    /** Tells whether the connections are fenced at all. */
    public boolean isOn() {
        return isOn;
    }

    /** Tells whether the locks are in memory, as in development, where a database need not have the guard. */
    public boolean isInMemory() {
        return isInMemory;
    }

    /** Adds a pool. The targets of a router are named after it, and are excluded with it. */
    void add(PoolFence fence) {
        if (excluded.stream()
                .anyMatch(name -> fence.name().equals(name) || fence.name().startsWith(name + "["))) {
            fence.note(ProbeResult.of(PoolState.EXCLUDED));
        }
        fences.add(fence);
    }

    void remove(PoolFence fence) {
        fences.remove(fence);
    }

    /** Lists a source of connections that has no fence. */
    void addUnreached(String name, PoolState reason) {
        unreached.put(name, excluded.contains(name) ? PoolState.EXCLUDED : reason);
    }

    /** Takes a bean from that list, because Spring has now created it. */
    void noteCreated(String name) {
        unreached.remove(name, PoolState.UNASKED);
    }

    /** Returns the reason for which a bean has no fence, or null. */
    @Nullable
    PoolState unreached(String name) {
        return unreached.get(name);
    }

    boolean excludes(String name) {
        return excluded.contains(name);
    }

    /** Notes that the application needs the fence, and looks once for the pools that are no beans. */
    public void use(ListableBeanFactory beans) {
        noteHolder();
        if (hasSearched.compareAndSet(false, true)) {
            for (PoolPostProcessor<?> driver :
                    beans.getBeansOfType(PoolPostProcessor.class, false, false).values()) {
                driver.findOthers();
            }
        }
    }

    void noteHolder() {
        isUsed = true;
    }

    /** Tells whether the application takes fenced locks. If it does not, its pools get no SQL from this library. */
    boolean isUsed() {
        return isUsed;
    }

    public UnfencedMethodDetector methods() {
        return methods;
    }

    @Override
    public List<UnfencedMethod> unfencedMethods() {
        return methods.lines();
    }

    /** Tells whether some pool is known to have the guard's schema. */
    public boolean hasFenced() {
        return fences.stream().anyMatch(fence -> fence.access().state() == PoolState.FENCED);
    }

    /**
     * Tells whether a thread's first statement advances the fence of a guard's pool. Tokens from memory start again with
     * each process, so they need the guard's own advance, which acquires again after a rejection.
     */
    public boolean advancesAtFirstStatement() {
        return isOn && !isInMemory && !unreached.containsValue(PoolState.JTA);
    }

    public List<PoolFence> all() {
        return List.copyOf(fences);
    }

    /** Returns the names in the property that exclude nothing, and are probably misspelt. */
    public List<String> unknownExclusions() {
        return excluded.stream()
                .filter(name -> !unreached.containsKey(name)
                        && fences.stream().noneMatch(fence -> fence.name().equals(name)))
                .toList();
    }

    /** Sets the steps that prepare a database. They may run only after the application's own migrations. */
    public void start(FencingGuardOptions configured, Function<PoolFence, Mono<Void>> steps) {
        options = configured;
        setUp = steps;
        hasStarted = true;
    }

    FencingGuardOptions options() {
        return options;
    }

    /** Prepares the database of a pool, unless that has succeeded before. The steps are idempotent. */
    public Mono<Void> setUp(PoolFence fence) {
        return Mono.defer(() -> fence.isSetUp() || !hasStarted
                ? Mono.empty()
                : setUp.apply(fence).then(Mono.fromRunnable(fence::noteSetUp)));
    }

    /**
     * Waits until a replica shows a holder's tokens. It then has every write of the earlier holders, because they precede
     * the advance. No statement is sent to another pool instead, because only a guess could name the right one. (E24)
     *
     * @param shownToken sends {@link ProbeResult#tokenQuery} for a lock on the connection that the holder will get,
     *     because the next connection of the same pool can lead to another replica
     */
    Mono<Void> caughtUp(
            PoolFence replica,
            ProbeResult found,
            Map<String, FencingToken> tokens,
            Function<String, Mono<String>> shownToken) {
        return Flux.fromIterable(fences)
                .filter(fence -> fence != replica && fence.getClass() == replica.getClass())
                .concatMap(fence -> (isNameless(fence) ? askName(fence) : Mono.<Void>empty()).thenReturn(fence))
                .filter(fence -> isPrimary(fence, found))
                .collectList()
                .flatMap(primaries -> primaries.isEmpty()
                        ? Mono.fromRunnable(() -> replica.warnOfUnfenced(found.with(PoolState.LONE_REPLICA)))
                        : Flux.fromIterable(tokens.entrySet())
                                .concatMap(one -> shown(
                                        replica,
                                        primaries,
                                        one.getKey(),
                                        one.getValue(),
                                        shownToken.apply(one.getKey())))
                                .then());
    }

    private Mono<Void> askName(PoolFence primary) {
        String what = "question to the pool '" + primary.name() + "'";
        return primary.probe()
                .timeout(options.replyTimeout(), Mono.error(() -> FenceErrors.noConnection(what, options)));
    }

    private static boolean isNameless(PoolFence fence) {
        return fence.access().state() == PoolState.FENCED
                && fence.access().database().isEmpty();
    }

    private static boolean isPrimary(PoolFence fence, ProbeResult ofReplica) {
        return fence.access().state() == PoolState.FENCED
                && fence.access().database().equals(ofReplica.database());
    }

    /** An advance in a database that only shares the name is harmless. */
    private Mono<Long> shown(
            PoolFence replica, List<PoolFence> primaries, String lock, FencingToken token, Mono<String> ask) {
        Duration limit = options.lockTimeout();
        Mono<Long> shown = ask.map(Long::parseLong).filter(seen -> seen >= token.value());
        Mono<Long> lagging = Mono.error(() -> new FencingGuardException(
                FencingGuardException.Kind.TRANSIENT,
                "read under lock '" + FencingGuardException.excerpt(lock) + "': the replica behind the pool '"
                        + replica.name() + "' has not caught up within " + Texts.duration(limit)
                        + "; send locked reads to the primary, or accept outdated ones with reactive-lock.fencing.exclude",
                null));
        return shown.timeout(options.replyTimeout(), lagging)
                .switchIfEmpty(Flux.fromIterable(primaries)
                        .concatMap(primary -> primary.guard().advance(lock, token))
                        .then(shown.repeatWhenEmpty(tries -> tries.concatMap(next -> Mono.delay(REPLICA_POLL)))
                                .timeout(limit, lagging)));
    }

    @Override
    public List<Line> lines() {
        Stream<Line> reached = fences.stream()
                .filter(fence -> !fence.isWrapper())
                .map(fence -> {
                    ProbeResult found = fence.access();
                    boolean isAlone =
                            found.state().isReplica() && fences.stream().noneMatch(other -> isPrimary(other, found));
                    return line(fence.name(), isAlone ? PoolState.LONE_REPLICA : found.state());
                });
        return Stream.concat(reached, unreached.entrySet().stream().map(one -> line(one.getKey(), one.getValue())))
                .toList();
    }

    private static Line line(String name, PoolState state) {
        return new Line(name, state, state.explanation());
    }
}
