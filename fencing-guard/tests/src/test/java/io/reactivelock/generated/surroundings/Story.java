package io.reactivelock.generated.surroundings;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.generated.Patience;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.LockBackend;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The one story that each case and its control go through. It notes facts, and judges none.
 *
 * <pre>
 * step                 with the library                                   in the control
 * -------------------  -------------------------------------------------  ---------------------------------------
 * the start            two instances fill their pools, and sell once      the same, without a lock
 * a valid holder       sells, and runs a slow statement                   the same, without a lock
 * a waiter             gets the lock from that holder, and sells          sells afterwards
 * a takeover           a holder pauses after its sale, the store forgets  the paused transaction gives up, and the
 *                      its lease, and the next holder sells               next one sells
 * the end              the bystander and both pools are inspected         the same
 * </pre>
 */
final class Story {
    /** The idle timeout of the paused holder, where no next holder may end its session earlier. */
    static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

    /** A slow statement must outlast its lease to show that the renewals protect it. One is sent every second. */
    private static final Duration RENEWED_LEASE = Duration.ofSeconds(20);

    private static final FencingGuardOptions OPTIONS =
            Patience.OPTIONS.lockTimeout(FencingGuardOptions.defaults().lockTimeout());

    private static final Pattern STATEMENT_TIMEOUT = Pattern.compile("statement timeout|max_statement_time");

    private final Site site;
    private final Surrounding surrounding;
    private final SessionState state;
    private final LockRequest lock;
    private final List<LockBackend> stores = new ArrayList<>();
    private final Map<String, Object> facts = new LinkedHashMap<>();
    private final Instance application;
    private final Instance pausing;
    private final Bystander bystander;
    private volatile @Nullable CompletableFuture<Void> waiter;

    /** Builds the site and its surrounding, and connects all clients. */
    Story(Site site, Surrounding surrounding, Driver driver) throws SQLException {
        this.site = site;
        this.surrounding = surrounding;
        this.state = new SessionState(site);
        this.lock = LockRequest.of(site.name()).leaseTime(Patience.LEASE).waitTime(Patience.LIMIT);
        site.install();
        surrounding.build(site);
        this.bystander = new Bystander(site);
        this.application = start(driver, OPTIONS);
        this.pausing = start(driver, OPTIONS.idleInTransactionTimeout(LONGEST_PAUSE));
        despiteTimeouts(application::verifySchema);
    }

    private Instance start(Driver driver, FencingGuardOptions options) {
        Instance.Bare bare = driver.open(site);
        despiteTimeouts(() -> onEachConnection(bare, Instance.POOL_SIZE, state::mark));
        Instance instance = site.store() == Store.NONE ? bare : bare.fenced(connect(bare), options);
        despiteTimeouts(() -> instance.locked(lock, this::sell));
        return instance;
    }

    private LockClient connect(Instance.Bare instance) {
        LockBackend store = site.store() == Store.REDIS
                ? RedisLockBackend.create(site.servers().redis())
                : instance.lockStore();
        stores.add(store);
        LockClient locks = LockClient.create(store);
        site.closeLater(() -> Patience.await("the end of a lock client", locks.close()));
        Patience.await("the connections of a lock client", locks.connect());
        return locks;
    }

    /** Returns the facts by their names. If a step fails, its exception is its fact, and the story ends early. */
    Map<String, Object> play(Executor holderThreads, Duration workTime) {
        bystander.send("the first one");
        Runnable endOfBadMoment = surrounding.disturb(site);
        note("the valid holder's result", () -> holdValidly(holderThreads, surrounding.workTime(workTime)));
        note("the waiter's sale", this::awaitWaiter);
        note("a read-only transaction without a lock reaches a replica", this::visit);
        note("a takeover succeeds, and the paused holder fails", this::takeOver);
        endOfBadMoment.run();

        note("the bystander has its session", bystander::hasItsSession);
        note("the bystander's settings", bystander::settings);
        note("the bystander's commit", () -> {
            bystander.commit();
            return "done";
        });
        note("the bystander's notifications", bystander::notifications);
        note("the settings of a pooler's shared sessions", bystander::settingsOfSharedSessions);
        note("the connections that the pool has kept", () -> keptConnections(application));
        note("the settings of the pool's sessions", () -> settings(application));
        note("the paused holder's pool has lost at most one", () -> keptConnections(pausing) >= Instance.POOL_SIZE - 1);
        note("the settings of the paused holder's pool", () -> settings(pausing));
        note("the stored visits", () -> site.administer("SELECT who FROM visit ORDER BY who"));
        note("the stored sales", () -> site.administer("SELECT sold FROM stock"));
        facts.put("the server was taken for dead", site.hasFailedOver());
        return facts;
    }

    private void note(String name, Callable<Object> step) {
        // Each further step could wait for minutes for a pool or a server that is broken by now.
        if (facts.values().stream().anyMatch(Exception.class::isInstance)) {
            return;
        }
        try {
            facts.put(name, step.call());
        } catch (Exception e) {
            facts.put(name, e);
        }
    }

    /** Reads and then writes, so that a stale read loses a sale. Only a lock makes a read-only transaction current. */
    private void sell(Session holder) {
        holder.run("INSERT INTO visit VALUES ('sale')");
        String query = "SELECT sold FROM stock";
        List<String> sold = site.store() == Store.NONE ? holder.run(query) : holder.runReadOnly(query);
        holder.run("UPDATE stock SET sold = " + (Integer.parseInt(sold.get(0)) + 1));
    }

    private List<String> holdValidly(Executor threads, Duration workTime) {
        LockRequest request = workTime.compareTo(RENEWED_LEASE) > 0
                ? lock.leaseTime(RENEWED_LEASE).renewalInterval(Duration.ofSeconds(1))
                : lock;
        AtomicReference<List<String>> result = new AtomicReference<>();
        Patience.await("the valid holder", hold(threads, application, request, holder -> {
            sell(holder);
            queueWaiter();
            result.set(surrounding.work(site, holder, workTime));
        }));
        return Objects.requireNonNull(result.get());
    }

    /** Returns when the other instance waits in the store, which makes it listen for a hand-off. */
    private void queueWaiter() {
        if (site.store() != Store.NONE && waiter == null) {
            CompletableFuture<Void> sale = hold(Threads.PLATFORM, pausing, lock, this::sell);
            waiter = sale;
            Patience.await(
                    "a waiter in the queue",
                    Mono.defer(this::inspect)
                            .filter(listed -> listed.waiting() > 0 || sale.isDone())
                            .repeatWhenEmpty(tries -> tries.delayElements(Duration.ofMillis(50))));
        }
    }

    private String awaitWaiter() {
        Patience.await("the waiter", waiter == null ? hold(Threads.PLATFORM, pausing, lock, this::sell) : waiter);
        return "done";
    }

    private Mono<ListedLock> inspect() {
        return stores.get(0).directory().orElseThrow().inspect(lock.name());
    }

    private static CompletableFuture<Void> hold(
            Executor threads, Instance instance, LockRequest request, Consumer<Session> work) {
        return CompletableFuture.runAsync(() -> despiteTimeouts(() -> instance.locked(request, work)), threads);
    }

    /** Plays the code of the application that shares its pool, and takes no lock. */
    private List<String> visit() {
        List<String> isReplica = new ArrayList<>();
        application.transaction(session -> {
            session.run("INSERT INTO visit VALUES ('no lock')");
            isReplica.addAll(state.readsFromReplica(session));
        });
        return isReplica;
    }

    /** Returns whether the paused holder hears of a failure when it goes on. */
    private boolean takeOver() {
        CompletableFuture<Boolean> paused = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        CompletableFuture<Void> stale = hold(Threads.PLATFORM, pausing, lock, holder -> {
            sell(holder);
            surrounding.beforePause(holder);
            paused.complete(true);
            resumed.join();
        });
        CompletableFuture<Boolean> hasFailed = stale.handle((done, failure) -> failure != null);
        try {
            Patience.await("the pause of a holder", CompletableFuture.anyOf(paused, stale));
            if (site.store() == Store.NONE) {
                resumed.completeExceptionally(new IllegalStateException("the paused transaction gives up"));
                Patience.await("its rollback", hasFailed);
            } else {
                despiteTimeouts(this::forgetLease);
            }
            repeat(() -> application.locked(lock, this::sell), e -> isTimeout(e) || isTransient(e));
        } finally {
            resumed.complete(true);
        }
        return Patience.await("the paused holder", hasFailed);
    }

    /** Ends the lease in the store, as its expiry would. The paused holder does not notice. */
    private void forgetLease() {
        ListedHold hold =
                Patience.await("the state of a lock", inspect()).holds().get(0);
        Patience.await("the end of a lease", stores.get(0).release(lock.name(), hold.holder()));
    }

    /** Counts a connection that the surrounding has spoiled as kept, because the library is not to blame for it. */
    private int keptConnections(Instance instance) {
        int marked = Collections.frequency(askEachConnection(instance, state::isMarked), true);
        return Math.min(Instance.POOL_SIZE, marked + surrounding.spoiledConnections(site));
    }

    private Set<String> settings(Instance instance) {
        Set<String> changes = new TreeSet<>();
        askEachConnection(instance, state::changes).forEach(changes::addAll);
        return changes;
    }

    private static <T> List<T> askEachConnection(Instance instance, Function<Session, T> question) {
        List<T> answers = new ArrayList<>();
        despiteTimeouts(() -> {
            answers.clear();
            onEachConnection(instance, Instance.POOL_SIZE, session -> answers.add(question.apply(session)));
        });
        return answers;
    }

    private static void onEachConnection(Instance instance, int connections, Consumer<Session> work) {
        if (connections > 0) {
            instance.transaction(session -> {
                work.accept(session);
                onEachConnection(instance, connections - 1, work);
            });
        }
    }

    /** On a slow machine, any statement can reach a short timeout. An application tries again then. */
    private static void despiteTimeouts(Runnable call) {
        repeat(call, Story::isTimeout);
    }

    private static void repeat(Runnable call, Predicate<Throwable> isPassing) {
        long end = System.nanoTime() + Patience.LIMIT.toNanos();
        while (true) {
            try {
                call.run();
                return;
            } catch (RuntimeException e) {
                boolean mayPass = Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
                        .anyMatch(isPassing);
                if (!mayPass || System.nanoTime() - end > 0) {
                    throw e;
                }
            }
        }
    }

    private static boolean isTimeout(Throwable error) {
        return STATEMENT_TIMEOUT.matcher(String.valueOf(error.getMessage())).find();
    }

    private static boolean isTransient(Throwable error) {
        return error instanceof FencingGuardException failure && failure.isTransient();
    }
}
