package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.arc.profile.IfBuildProfile;
import io.quarkus.hibernate.reactive.panache.Panache;
import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.junit.TestProfile;
import io.quarkus.vertx.core.runtime.context.VertxContextSafetyToggle;
import io.reactivelock.LockClient;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.EntityScenarios;
import io.reactivelock.conformance.EntitySession;
import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Fixture;
import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.Session;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.conformance.WriteContract;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkustests.ConformanceProfile;
import io.smallrye.common.vertx.ContextLocals;
import io.smallrye.common.vertx.VertxContext;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.mutiny.sqlclient.Tuple;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.hibernate.reactive.mutiny.Mutiny;
import org.junit.jupiter.api.Test;

/** Runs the write scenarios through {@code @Locked} on Hibernate Reactive and Panache. */
@QuarkusTest
@TestProfile(ConformanceProfile.class)
class ConformanceTest extends WriteContract implements EntityScenarios {
    private static final String CALLER = "caller";

    @Inject
    Bank bank;

    @Override
    protected EntryPoint entryPoint() {
        return EntryPoint.QUARKUS_REACTIVE;
    }

    @Override
    protected Fixture fixture() {
        return ConformanceProfile.fixture();
    }

    @Override
    protected Subject open(Environment environment) {
        return bank;
    }

    /** No reply separates the reentries, so all of them share one stack. */
    @Test
    void aNestedCallReentersAHundredLocks() {
        List<String> names = IntStream.range(0, 100).mapToObj(seat -> "seat:" + seat).toList();
        AtomicBoolean hasRun = new AtomicBoolean();

        inRequest(() -> bank.fenced(names, () -> bank.fenced(names, () -> query().invoke(() -> hasRun.set(true)))));

        assertThat(hasRun).isTrue();
    }

    /** The shared scenario passes on the Vert.x context, but not the Mutiny context, which has the lease. */
    @Test
    void aTaskWithItsOwnLockIgnoresTheLeaseInTheContextOfAFinishedCall() { // E23
        CompletableFuture<io.smallrye.mutiny.Context> kept = new CompletableFuture<>();
        inRequest(() -> bank.fenced(List.of("order"), () -> query().withContext((work, context) -> {
            kept.complete(context);
            return work;
        })));
        inRequest(() -> bank.fenced(List.of("order"), ConformanceTest::query));
        AtomicBoolean hasRun = new AtomicBoolean();
        Supplier<Uni<Void>> task = () -> bank.fenced(List.of("mail"), () -> query().invoke(() -> hasRun.set(true)));

        inRequest(() -> Uni.createFrom().completionStage(task.get().subscribeAsCompletionStage(kept.join())));

        assertThat(MutinyLease.current(kept.join(), "order")).isPresent();
        assertThat(hasRun).isTrue();
    }

    private void inRequest(Supplier<Uni<?>> call) {
        assertThat(Patience.outcome(subscribe(bank.newRequest(), call).result())).isNull();
    }

    private static Uni<Void> query() {
        return Panache.getSession()
                .chain(session -> session.createNativeQuery("SELECT count(*) FROM account").getSingleResult())
                .replaceWithVoid();
    }

    @IfBuildProfile(ConformanceProfile.NAME)
    static class Beans {
        @Produces
        @Singleton
        LockClient locks() {
            return ConformanceProfile.fixture().environment().locks();
        }

        @Produces
        FencingGuardOptions options() {
            return ConformanceProfile.fixture().environment().options().silenceLimit(Fixture.SILENCE_LIMIT);
        }
    }

    @Singleton
    static class Bank implements Subject {
        @Inject
        Vertx vertx;

        @Inject
        Mutiny.SessionFactory sessions;

        @Inject
        MutinyLockClient client;

        @Inject
        MutinyFencingGuard guard;

        @Override
        public Call call(Write write) {
            return subscribe(newRequest(), () -> handle(write));
        }

        /** Gives each call its own context, as an HTTP request has. */
        Context newRequest() {
            Context context = VertxContext.createNewDuplicatedContext(vertx.getOrCreateContext());
            VertxContextSafetyToggle.setContextSafe(context, true);
            return context;
        }

        Uni<?> handle(Write write) {
            Thread caller = Thread.currentThread();
            ContextLocals.put(CALLER, caller);
            Supplier<Uni<Void>> work = () -> new Work(this, caller).run(write.steps()).replaceWithVoid();
            List<String> locks = write.locks();
            if (write.permits() > 0 && write.mode() == Write.Mode.FENCED) {
                return write.isReader() ? reader(locks.get(0), work) : writer(locks.get(0), work);
            }
            return switch (write.mode()) {
                case FENCED -> fenced(locks, work);
                case MINIMUM_HOLD -> minimumHold(locks.get(0), work);
                case SHORT_WAIT -> shortWait(locks.get(0), locks.get(locks.size() - 1), work);
                case SHORT_LEASE -> shortLease(locks.get(0), work);
                case AUTO_COMMIT -> guard.withLock(client, write.requests().get(0), lease -> updates(write, lease, caller));
                case UNFENCED -> unfenced(locks.get(0), work);
                case TRANSACTION -> Panache.withTransaction(work);
                case PLAIN -> work.get();
            };
        }

        /** The annotation needs a transaction, so only the guard can fence single statements. */
        private Uni<?> updates(Write write, MutinyLease lease, Thread caller) {
            return new Work(this, caller) {
                @Override
                public Uni<?> execute(String sql) {
                    return guard.update(lease, sql, Tuple.tuple());
                }

                @Override
                public Uni<?> store(String account, long balance) {
                    return execute("UPDATE account SET balance = " + balance + " WHERE name = '" + account + "'");
                }
            }.run(write.steps());
        }

        @Locked(value = "{names}", each = true)
        @WithTransaction
        Uni<Void> fenced(List<String> names, Supplier<Uni<Void>> work) {
            return work.get();
        }

        @Locked(value = {"{first}", "{last}"}, waitTime = Write.SHORT_WAIT_TIME)
        @WithTransaction
        Uni<Void> shortWait(String first, String last, Supplier<Uni<Void>> work) {
            return work.get();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, holdAtLeast = Write.LEASE_TIME)
        @WithTransaction
        Uni<Void> minimumHold(String name, Supplier<Uni<Void>> work) {
            return work.get();
        }

        @Locked(value = "{name}", leaseTime = Write.SHORT_LEASE_TIME)
        @WithTransaction
        Uni<Void> shortLease(String name, Supplier<Uni<Void>> work) {
            return work.get();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, mode = Locked.Mode.READ)
        @WithTransaction
        Uni<Void> reader(String name, Supplier<Uni<Void>> work) {
            return work.get();
        }

        @Locked(value = "{name}", leaseTime = Write.LEASE_TIME, mode = Locked.Mode.WRITE)
        @WithTransaction
        Uni<Void> writer(String name, Supplier<Uni<Void>> work) {
            return work.get();
        }

        @Locked(value = "{name}", fenced = false)
        Uni<Void> unfenced(String name, Supplier<Uni<Void>> work) {
            return work.get();
        }

        @Override
        public Class<? extends RuntimeException> lockInTransactionError() {
            return IllegalStateException.class;
        }

        /** The application outlives the scenario. */
        @Override
        public void close() {}
    }

    /** Each statement joins the work's transaction, or else has its own. */
    private static class Work implements EntitySession<Uni<?>> {
        private final Bank bank;
        private final Thread caller;
        private final Context context = Vertx.currentContext();
        private volatile Mutiny.Session lastSession;
        private Account last;

        Work(Bank bank, Thread caller) {
            this.bank = bank;
            this.caller = caller;
        }

        @Override
        public Uni<?> then(Uni<?> first, Supplier<Uni<?>> second) {
            return first.chain(ignored -> second.get());
        }

        @Override
        public Uni<?> execute(String sql) {
            return inSession(session -> session.createNativeQuery(sql).executeUpdate());
        }

        @Override
        public Uni<?> query(String sql, LongConsumer result) {
            return inSession(session -> session.createNativeQuery(sql, Long.class).getSingleResult())
                    .invoke(result::accept);
        }

        @Override
        public Uni<?> read(String account, LongConsumer balance) {
            return inSession(session -> session.find(Account.class, account))
                    .invoke(found -> last = found)
                    .invoke(found -> balance.accept(found.balance));
        }

        @Override
        public Uni<?> readCached(String account, LongConsumer balance) {
            return bank.sessions.openSession()
                    .chain(own -> own.find(Account.class, account).eventually(own::close))
                    .invoke(found -> balance.accept(found.balance));
        }

        @Override
        public Object entity() {
            return last;
        }

        @Override
        public Uni<?> depositAndMerge(Object entity) {
            ((Account) entity).balance++;
            return inSession(session -> session.merge(entity).call(session::flush));
        }

        @Override
        public Uni<?> store(String account, long balance) {
            return inSession(session -> session.find(Account.class, account)
                    .invoke(found -> found.balance = balance)
                    .call(session::flush));
        }

        @Override
        public Uni<?> await(CompletableFuture<?> future) {
            return Uni.createFrom().completionStage(future).emitOn(executor(context));
        }

        @Override
        public Uni<?> call(Write nested) {
            return bank.handle(nested);
        }

        @Override
        public CompletableFuture<?> callAfter(CompletableFuture<?> signal, Write later) {
            return signal.thenCompose(now -> subscribe(context, () -> call(later)).result());
        }

        @Override
        public CompletableFuture<?> executeAfter(CompletableFuture<?> signal, String sql) {
            Supplier<Uni<?>> statement =
                    () -> lastSession == null ? execute(sql) : lastSession.createNativeQuery(sql).executeUpdate();
            return signal.thenCompose(now -> subscribe(context, statement).result());
        }

        /** A fenced transaction runs on a copy of its caller's context. */
        @Override
        public boolean isInCallersContext() {
            return Thread.currentThread() == caller && ContextLocals.get(CALLER, null) == caller;
        }

        private <T> Uni<T> inSession(Function<Mutiny.Session, Uni<T>> statement) {
            return Panache.withTransaction(() ->
                    Panache.getSession().invoke(session -> lastSession = session).chain(statement::apply));
        }
    }

    private static Call subscribe(Context context, Supplier<Uni<?>> call) {
        CompletableFuture<Object> result = new CompletableFuture<>();
        CompletableFuture<Cancellable> subscription = CompletableFuture.supplyAsync(
                () -> Uni.createFrom().<Object>deferred(call::get)
                        .subscribe().with(result::complete, result::completeExceptionally),
                executor(context));
        return new Call(result, () -> subscription.thenAcceptAsync(Cancellable::cancel, executor(context)));
    }

    private static Executor executor(Context context) {
        return task -> context.runOnContext(ignored -> task.run());
    }
}
