package io.reactivelock.fencing.mutiny;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.fencing.mutiny.Shop.await;
import static io.reactivelock.fencing.mutiny.Shop.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.ProxyHints;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.smallrye.mutiny.subscription.Cancellable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.mutiny.sqlclient.SqlConnection;
import io.vertx.mutiny.sqlclient.Tuple;
import jakarta.persistence.PersistenceException;
import jakarta.persistence.RollbackException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hibernate.reactive.mutiny.Mutiny;
import org.hibernate.reactive.mutiny.delegation.MutinySessionDelegator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The guard on one database. The pom runs it with the libraries of Quarkus 3, and every night with later ones. */
abstract class MutinyGuardContract {
    private final Shop shop;
    private final String sku = UUID.randomUUID().toString();
    private final LockRequest request =
            LockRequest.of("item:" + sku).waitTime(PATIENCE).leaseTime(PATIENCE.multipliedBy(5));
    private final String otherSku = UUID.randomUUID().toString();
    private final LockRequest otherRequest =
            LockRequest.of("item:" + otherSku).waitTime(PATIENCE).leaseTime(PATIENCE.multipliedBy(5));
    private final InMemoryLockBackend server = InMemoryLockBackend.create();
    private final MutinyLockClient locks = MutinyLockClient.create(server);

    enum Client {
        SQL,
        HIBERNATE
    }

    MutinyGuardContract(Shop shop) {
        this.shop = shop;
    }

    @BeforeEach
    void addTheItem() {
        await(send(shop.pool, "INSERT INTO item VALUES ('" + sku + "', 0), ('" + otherSku + "', 0)"));
    }

    @AfterEach
    void closeTheClient() {
        await(locks.close());
    }

    @ParameterizedTest
    @EnumSource
    void parallelBranchesThatReenterStoreEachSale(Client client) { // A16
        Uni<Object> sale =
                shop.guard.withLock(locks, request.reentrant(), lease -> write(client, lease, Supplier::get));

        whileEnforced(() -> await(
                locked(outer -> Uni.join().all(Collections.nCopies(100, sale)).andFailFast())));

        assertThat(sold()).isEqualTo(100);
    }

    @Test
    void deletesOldFences() { // E19
        // The deleted token becomes the floor, so it must be below those of the other tests.
        await(locked(lease -> shop.guard.advance(
                otherRequest.name(), new FencingToken(1, lease.token().holder()))));
        await(send(
                shop.pool,
                "UPDATE fencing_guard SET advanced_at = '2000-01-01' WHERE resource = 'item:" + otherSku + "'"));

        assertThat(await(shop.guard.deleteOldFences(Duration.ofDays(30)))).isOne();
    }

    @Test
    void aReentryInsideAWriteDoesNotWaitForIt() { // A17
        await(locked(outer -> shop.guard.write(
                outer.name(),
                outer.token(),
                connection -> shop.guard.withLock(locks, request.reentrant(), inner -> sell(connection)))));

        assertThat(sold()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void rejectsAStaleHolder(Client client) {
        Uni<Object> sale = locked(lease ->
                shop.guard.advance(lease.name(), later(lease)).chain(() -> write(client, lease, Supplier::get)));

        assertThatThrownBy(() -> await(sale)).isInstanceOf(StaleTokenException.class);
        assertThat(sold()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void refusesADetachedSaleAfterTheWork(Client client) { // E22
        CompletableFuture<Uni<?>> detached = new CompletableFuture<>();
        await(locked(lease -> write(client, lease, sell -> {
            Context own = Vertx.currentContext();
            detached.complete(Uni.createFrom()
                    .deferred(sell::get)
                    .runSubscriptionOn(task -> own.runOnContext(nothing -> task.run())));
            return sell.get();
        })));

        assertThatThrownBy(() -> await(detached.join()))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContaining("the work has ended");
        assertThat(sold()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void commitsNothingIfTheWorkEndsRightAfterItsCancellation(Client client) { // B7
        CompletableFuture<Void> hasSold = new CompletableFuture<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        Uni<Object> sale = shop.guard.withLock(
                locks,
                request,
                lease -> write(
                        client,
                        lease,
                        sell -> sell.get()
                                .chain(() -> Uni.createFrom().emitter(work -> {
                                    var _ = end.thenRun(() -> work.complete(null));
                                    hasSold.complete(null);
                                }))));

        await(shop.request(() -> {
            Context caller = Vertx.currentContext();
            Cancellable call = sale.subscribe().with(item -> {}, hasSold::completeExceptionally);
            return Uni.createFrom()
                    .completionStage(hasSold)
                    .emitOn(task -> caller.runOnContext(nothing -> task.run()))
                    .invoke(() -> {
                        call.cancel();
                        end.complete(null);
                    });
        }));

        await(locked(next -> Uni.createFrom().voidItem())); // its advance waits for the end of the transaction
        assertThat(sold()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void aFailureRollsBackAndPassesThrough(Client client) {
        RuntimeException failure = new RuntimeException("declined");

        Uni<Object> sale =
                locked(lease -> write(client, lease, sell -> sell.get().onItem().failWith(() -> failure)));

        assertThatThrownBy(() -> await(sale)).isSameAs(failure);
        assertThat(sold()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void seesTheDataOfTheRequestAndReturnsToItsContext(Client client) {
        List<Object> seen = new CopyOnWriteArrayList<>();

        await(shop.request(() -> {
            Context context = Vertx.currentContext();
            Shop.requestData().put("user", "ada");
            return shop.guard.withLock(
                    locks,
                    request,
                    lease -> write(
                                    client,
                                    lease,
                                    sell -> sell.get()
                                            .invoke(() ->
                                                    seen.add(Shop.requestData().get("user"))))
                            .invoke(() -> seen.add(context.equals(Vertx.currentContext()))));
        }));

        assertThat(seen).containsExactly("ada", true);
    }

    @Test
    void withLockManyAcquiresAgainAboveTheFenceAndEmitsEachItemOnce() { // D4
        await(locked(lease -> shop.guard.advance(lease.name(), later(lease))));
        Multi<Integer> sales = shop.guard.withLockMany(
                locks, request, lease -> Multi.createFrom().items(1, 2, 3).call(() -> update(lease)));

        assertThat(await(shop.request(() -> sales.collect().asList()))).containsExactly(1, 2, 3);
        assertThat(sold()).isEqualTo(3);
        assertThat(server.heldBy(request.name())).isEmpty();
    }

    @Test
    void withLockManyCancelsWorkThatIsStillSubscribing() {
        CompletableFuture<Runnable> subscribing = new CompletableFuture<>();
        CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
        Multi<Object> work = Multi.createFrom().nothing().onCancellation().invoke(() -> cancelled.complete(true));
        Multi<Object> late =
                Multi.createFrom().safePublisher(downstream -> subscribing.complete(() -> work.subscribe(downstream)));
        AssertSubscriber<Object> subscriber = shop.guard
                .withLockMany(locks, request, lease -> late)
                .subscribe()
                .withSubscriber(AssertSubscriber.create(1));
        Runnable subscribe = await(Uni.createFrom().completionStage(subscribing));

        subscriber.cancel();
        subscribe.run();

        assertThat(cancelled).succeedsWithin(PATIENCE);
    }

    @Test
    void updateWritesUntilTheTokenIsStale() {
        MutinyLease lease = advanced(request);
        whileEnforced(() -> assertThat(await(update(lease))).isOne());
        await(shop.guard.advance(lease.name(), later(lease)));

        assertThatThrownBy(() -> await(update(lease))).isInstanceOf(StaleTokenException.class);
        assertThat(sold()).isOne();
    }

    @Test
    void checkGuardsATransactionUntilTheTokenIsStale() {
        MutinyLease lease = advanced(request);
        Uni<?> sale =
                inTransaction(connection -> shop.guard.check(connection, lease).chain(() -> sell(connection)));
        await(sale);
        await(shop.guard.advance(lease.name(), later(lease)));

        assertThatThrownBy(() -> await(sale)).isInstanceOf(StaleTokenException.class);
        assertThat(sold()).isOne();
    }

    @Test
    void aCancelledCheckLeavesTheConnectionOpen() {
        MutinyLease lease = advanced(request);

        await(inTransaction(connection -> {
            shop.guard.check(connection, lease).subscribe().with(passed -> {}).cancel();
            return sell(connection);
        }));

        assertThat(sold()).isOne();
    }

    @Test
    void writesOncePerOperation() {
        await(locked(lease -> shop.guard
                .writeOnce(lease.name(), lease.token(), "first", this::sell)
                .chain(() -> shop.guard.writeOnce(lease.name(), lease.token(), "first", this::sell))
                .chain(() -> shop.sessions.writeOnce(lease.name(), lease.token(), "second", this::change))
                .chain(() -> shop.sessions.writeOnce(lease.name(), lease.token(), "second", this::change))));

        assertThat(sold()).isEqualTo(2);
    }

    @Test
    void anEnforcedTableAcceptsOnlyGuardedSessions() {
        await(shop.guard.verifySchema());
        whileEnforced(() -> {
            assertThatThrownBy(() -> await(locked(lease -> sellUnguarded()))).hasMessageContaining("FG005");
            await(locked(lease -> shop.sessions.write(lease, this::change)));
        });

        await(shop.request(this::sellUnguarded));
        assertThat(sold()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void aWriteUnderTwoLocksChangesTheEnforcedRowsOfBoth(Client client) { // E23
        whileEnforced(() -> {
            await(lockedTwice((outer, inner) -> sellBoth(client, inner).chain(() -> sellBoth(client, outer))));

            // the connections of the pool have kept no entry
            assertThatThrownBy(() -> await(locked(lease -> sellBoth(Client.SQL, lease))))
                    .hasMessageContaining("FG005");
        });

        assertThat(List.of(sold(), sold(otherSku))).containsOnly(2L);
    }

    @ParameterizedTest
    @CsvSource({"SQL, true", "SQL, false", "HIBERNATE, true", "HIBERNATE, false"})
    void rejectsAWriteBeforeItsWorkIfTheOtherLeaseIsStale(Client client, boolean isOuterStale) { // E23
        AtomicBoolean hasRun = new AtomicBoolean();
        Uni<Object> sale = lockedTwice((outer, inner) -> {
            MutinyLease stale = isOuterStale ? outer : inner;
            return shop.guard
                    .advance(stale.name(), later(stale))
                    .chain(() -> write(client, isOuterStale ? inner : outer, sell -> {
                        hasRun.set(true);
                        return sell.get();
                    }));
        });

        assertThatThrownBy(() -> await(sale))
                .isInstanceOfSatisfying(
                        StaleTokenException.class,
                        stale ->
                                assertThat(stale.resource()).isEqualTo((isOuterStale ? otherRequest : request).name()));
        assertThat(hasRun).isFalse();
        await(locked(lease -> write(client, lease, Supplier::get)));
        assertThat(sold()).isOne();
    }

    @Test
    void lockAndWriteChecksTheLeaseAroundItThatAnotherGuardHasAdvanced() { // E23
        MutinyFencingGuard second = MutinyFencingGuard.create(shop.pool);
        Uni<Object> sale = shop.guard.lockAndWrite(
                locks, request, connection -> sell(connection).chain(() -> sell(connection, otherSku)));

        whileEnforced(() -> await(second.withLock(locks, otherRequest, outer -> sale)));
        AtomicLong successor = new AtomicLong();
        Uni<Object> late = second.withLock(locks, otherRequest, outer -> {
            successor.set(outer.token().value() + 1_000_000_000_000L);
            return second.advance(
                            outer.name(),
                            new FencingToken(successor.get(), outer.token().holder()))
                    .chain(() -> sale);
        });

        assertThatThrownBy(() -> await(late)).isInstanceOf(StaleTokenException.class);
        assertThat(List.of(sold(), sold(otherSku))).containsOnly(1L);
        assertThat(await(locks.acquire(request)).token().value())
                .as("the inner lock was not acquired again above the outer fence")
                .isLessThan(successor.get());
    }

    enum FinishedCall {
        WITH_LOCK,
        LOCK_AND_WRITE,
        LOCK_ALL_AND_WRITE,
        FAILED_WRITE
    }

    @ParameterizedTest
    @EnumSource
    void aTaskWithItsOwnLockIgnoresTheLockOfAFinishedCall(FinishedCall form) { // E23
        CompletableFuture<io.smallrye.mutiny.Context> kept = new CompletableFuture<>();
        Uni<Boolean> keep = Uni.createFrom().context(context -> Uni.createFrom().item(kept.complete(context)));
        await(
                switch (form) {
                    case WITH_LOCK -> shop.guard.<Boolean>withLock(locks, otherRequest, lease -> keep);
                    case LOCK_AND_WRITE -> shop.guard.<Boolean>lockAndWrite(locks, otherRequest, connection -> keep);
                    case LOCK_ALL_AND_WRITE ->
                        shop.guard.<Boolean>lockAllAndWrite(
                                locks, List.of(otherRequest, otherRequest.name("order:" + sku)), connection -> keep);
                    case FAILED_WRITE ->
                        shop.guard
                                .<Boolean>lockAndWrite(
                                        locks,
                                        otherRequest,
                                        connection -> keep.onItem().failWith(() -> new ArithmeticException()))
                                .onFailure(ArithmeticException.class)
                                .recoverWithNull();
                });
        Uni<Object> nextHolder = Uni.createFrom()
                .completionStage(() -> shop.guard
                        .<Object>lockAndWrite(locks, otherRequest, connection -> sell(connection, otherSku))
                        .subscribeAsCompletionStage());
        await(nextHolder);

        shop.guard
                .lockAndWrite(locks, request, connection -> sell(connection).call(() -> nextHolder))
                .awaitUsing(kept.join())
                .atMost(PATIENCE);

        assertThat(MutinyLease.current(kept.join(), otherRequest.name())).isPresent();
        assertThat(sold()).isOne();
        assertThat(sold(otherSku)).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void aTaskWithTheContextOfAFinishedWriteTakesTheSameLockAgain(Client client) { // E21
        CompletableFuture<io.smallrye.mutiny.Context> kept = new CompletableFuture<>();
        Uni<Boolean> keep = Uni.createFrom().context(context -> Uni.createFrom().item(kept.complete(context)));
        LockRequest reentrant = request.reentrant();
        Uni<Object> sale = shop.guard.withLock(
                locks,
                reentrant,
                lease -> write(client, lease, sell -> sell.get().call(() -> keep)));
        await(shop.guard.withLock(locks, reentrant, outer -> sale));

        sale.awaitUsing(kept.join()).atMost(PATIENCE);
        shop.guard
                .lockAndWrite(locks, request, this::sell)
                .awaitUsing(kept.join())
                .atMost(PATIENCE);

        assertThat(sold()).isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource
    void onlyAnUncheckedWriteSurvivesATakeoverOfItsEnclosingLock(Client client) { // E23
        Uni<Object> sale = locked(lease -> write(client, lease, Supplier::get));
        Uni<Object> call = shop.guard.withLock(
                locks,
                otherRequest,
                outer -> shop.guard
                        .advance(outer.name(), later(outer))
                        .chain(() -> sale.plug(MutinyFencingGuard::unchecked))
                        .chain(() -> sale));

        assertThatThrownBy(() -> await(shop.request(() -> call)))
                .isInstanceOfSatisfying(
                        StaleTokenException.class,
                        stale -> assertThat(stale.resource()).isEqualTo(otherRequest.name()));
        assertThat(sold()).isOne();
    }

    @Test
    void anUncheckedWriteStillChecksItsOwnToken() { // E1
        Uni<Object> sale = locked(lease -> shop.guard
                .advance(lease.name(), later(lease))
                .chain(() -> MutinyFencingGuard.unchecked(shop.guard.write(lease, this::sell))));

        assertThatThrownBy(() -> await(sale)).isInstanceOf(StaleTokenException.class);
        assertThat(sold()).isZero();
    }

    @Test
    void aLeaseIsStillCheckedAfterANestedLockAndWrite() { // E23
        Uni<Object> sale = locked(outer -> shop.guard
                .lockAndWrite(locks, request.reentrant(), this::sell)
                .chain(() -> shop.guard.advance(outer.name(), later(outer)))
                .chain(() -> shop.guard.lockAndWrite(locks, otherRequest, connection -> sell(connection, otherSku))));

        assertThatThrownBy(() -> await(sale)).isInstanceOf(StaleTokenException.class);
        assertThat(List.of(sold(), sold(otherSku))).containsExactly(1L, 0L);
    }

    @Test
    void theWritesOfTwoLeasesDoNotWaitForEachOther() { // E23
        await(lockedTwice((outer, inner) -> shop.guard.write(
                inner, first -> sell(first).chain(() -> shop.guard.write(outer, second -> sell(second, otherSku))))));

        assertThat(List.of(sold(), sold(otherSku))).containsOnly(1L);
    }

    @Test
    void aWriteIgnoresALeaseThatNoGuardHasAdvanced() {
        await(locks.withLock(otherRequest, unfenced -> shop.guard.lockAndWrite(locks, request, this::sell)));

        assertThat(sold()).isOne();
    }

    @Test
    void aQuerySeesTheUnflushedChangesOfItsSession() {
        Object seen = await(locked(lease -> shop.sessions.write(
                lease,
                session -> change(session)
                        .chain(() -> session.createSelectionQuery(
                                        "select sold from Item where sku = :sku", Integer.class)
                                .setParameter("sku", sku)
                                .getSingleResult()))));

        assertThat(seen).isEqualTo(1);
    }

    @Test
    void ignoresAnEntityThatWasLoadedBeforeTheLock() {
        await(shop.request(() -> shop.factory.withSession(outer -> outer.find(Item.class, sku)
                .call(() -> send(shop.pool, "UPDATE item SET sold = 5 WHERE sku = '" + sku + "'"))
                .call(() -> shop.guard.withLock(locks, request, lease -> shop.sessions.write(lease, this::change)))
                .invoke(() -> assertThat(shop.factory.getCurrentSession()).isSameAs(outer)))));

        assertThat(sold()).isEqualTo(6);
    }

    @Test
    void markForRollbackRollsBackAndStillEmitsTheResult() {
        Object item = await(locked(lease -> shop.sessions.write(
                lease,
                session -> change(session)
                        .call(session::flush)
                        .invoke(() -> session.currentTransaction().markForRollback())
                        .replaceWith("sold out"))));

        assertThat(item).isEqualTo("sold out");
        assertThat(sold()).isZero();
    }

    /** Newer versions of Hibernate roll back after a failed operation, even if the work recovers. */
    @Test
    void aWorkThatRecoversFromAFailureStoresWhatHibernateWouldStore() {
        Function<Mutiny.Session, Uni<Void>> work = session -> change(session)
                .chain(() -> session.persist(new Item(sku)))
                .onItem()
                .failWith(() -> new AssertionError("the session took a second item with one id"))
                .onFailure(PersistenceException.class)
                .recoverWithNull();
        await(shop.request(() -> shop.factory.withTransaction(work)));
        long ofHibernate = sold();

        Object outcome = await(locked(lease -> shop.sessions.write(lease, work::apply))
                .replaceWith("committed")
                .onFailure(RollbackException.class)
                .recoverWithItem("rolled back"));

        assertThat(outcome).isEqualTo(ofHibernate == 0 ? "rolled back" : "committed");
        assertThat(sold()).isEqualTo(2 * ofHibernate);
    }

    @Test
    void failsAtTheStartWithAnUnknownVersionOfHibernate() throws ReflectiveOperationException {
        HidingLoader loader = new HidingLoader(".*\\.ReactiveSessionImpl");
        Object guard = loader.call(MutinyFencingGuard.class, null, "create", shop.pool);

        assertThatThrownBy(() -> loader.call(FencedSessions.class, null, "create", guard, shop.factory))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("FencedSessions needs Hibernate Reactive 3.2 to 5.1,"
                        + " but this version lacks ReactiveSessionImpl");
    }

    @Test
    void refusesALatePersistAndALateQueryThatWereBuiltEarly() { // E22
        List<Uni<?>> late = new CopyOnWriteArrayList<>();
        await(locked(lease -> shop.sessions.write(lease, session -> {
            Context own = Vertx.currentContext();
            Stream.of(
                            session.persist(new Item(sku + "+")),
                            session.createNativeQuery("UPDATE item SET sold = 9 WHERE sku = '" + sku + "'")
                                    .executeUpdate())
                    .forEach(each -> late.add(each.runSubscriptionOn(task -> own.runOnContext(nothing -> task.run()))));
            return change(session);
        })));

        assertThatThrownBy(() -> await(late.get(0))).isInstanceOf(FencingGuardException.class);
        assertThatThrownBy(() -> await(late.get(1))).hasMessageMatching(".*(closed|the work has ended).*");
        assertThat(sold()).isOne();
    }

    @Test
    void aSubscriberWithoutAContextContinuesOutsideTheWrite() {
        MutinyLease lease = advanced(request);

        await(shop.sessions.write(lease, this::change).chain(this::sellUnguarded));

        assertThat(sold()).isEqualTo(2);
    }

    @Test
    void rejectsALockInsideATransaction() {
        Uni<Object> lock = locks.withLock(request, lease -> Uni.createFrom().voidItem());
        Uni<Object> tryLock =
                locks.tryWithLock(request, lease -> Uni.createFrom().voidItem());
        MutinyLease other = advanced(LockRequest.of("other:" + sku).leaseTime(PATIENCE));

        assertThat(List.<Supplier<Uni<?>>>of(
                        () -> shop.factory.withTransaction(session -> lock),
                        () -> shop.factory.withStatelessTransaction(session -> tryLock),
                        () -> shop.sessions.write(other, session -> lock)))
                .allSatisfy(call -> assertThatThrownBy(() -> await(shop.request(call::get)))
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("'item:" + sku + "' would be released before the transaction"));
    }

    @Test
    void rejectsALockThatAWorkerAwaitsOnlyInsideATransaction() {
        Callable<Object> lock =
                () -> await(locks.withLock(request, lease -> Uni.createFrom().item("locked")));
        Function<Mutiny.Session, Uni<Object>> onWorker = session -> Uni.createFrom()
                .emitter(end -> Vertx.currentContext().executeBlocking(lock).onComplete(end::complete, end::fail));

        assertThat(await(shop.request(() -> shop.factory.withSession(onWorker))))
                .isEqualTo("locked");
        assertThatThrownBy(() -> await(shop.request(() -> shop.factory.withTransaction(onWorker))))
                .hasMessageContaining("would be released before the transaction");
    }

    @Test
    void rejectsALockInsideTheTransactionOfASessionThatHidesItsConnection() {
        Uni<Object> sale = shop.request(() -> shop.factory.openSession().chain(session -> {
            Shop.requestData().put("session", new MutinySessionDelegator() {
                @Override
                public Mutiny.Session delegate() {
                    return session;
                }
            });
            return session.withTransaction(transaction -> shop.guard.lockAndWrite(locks, request, this::sell))
                    .eventually(session::close);
        }));

        assertThatThrownBy(() -> await(sale)).hasMessageContaining("would be released before the transaction");
    }

    @Test
    void rejectsAWriteInsideAnUnguardedTransaction() {
        Uni<Object> sale =
                locked(lease -> shop.factory.withTransaction(outer -> shop.sessions.write(lease, this::change)));

        assertThatThrownBy(() -> await(sale))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("opens its own transaction");
    }

    /** The connection of Vert.x 4 has other interfaces than the one that the Vert.x guard lists. */
    @Test
    void nativeImageHintsListTheProxiesOfAWork() throws IOException {
        List<Object> proxies = new ArrayList<>();
        await(locked(lease -> shop.guard
                .write(lease, connection -> Uni.createFrom().item(proxies.add(connection.getDelegate())))
                .chain(() ->
                        shop.sessions.write(lease, session -> Uni.createFrom().item(proxies.add(session))))));

        assertThat(proxies).hasSize(2);
        ProxyHints.assertNamed(
                Shop.IS_VERTX_4 ? "fencing-guard-mutiny" : "vertx-adapter-pg-guard", proxies.subList(0, 1));
        ProxyHints.assertNamed("fencing-guard-mutiny", proxies.subList(1, 2));
    }

    private Uni<Long> update(MutinyLease lease) {
        String marker = ClientInternals.isMySql(shop.pool.getDelegate()) ? "?" : "$1";
        return shop.guard.update(lease, "UPDATE item SET sold = sold + 1 WHERE sku = " + marker, Tuple.of(sku));
    }

    /** Uses the pool's delegate, which works on Vert.x 4 and 5. */
    private Uni<?> inTransaction(Function<SqlConnection, Uni<?>> work) {
        return shop.request(() -> Uni.createFrom()
                .completionStage(shop.pool
                        .getDelegate()
                        .withTransaction(connection ->
                                Future.fromCompletionStage(work.apply(SqlConnection.newInstance(connection))
                                        .subscribeAsCompletionStage()))
                        .toCompletionStage()));
    }

    private MutinyLease advanced(LockRequest lock) {
        return await(locks.acquire(lock).call(lease -> shop.guard.advance(lease.name(), lease.token())));
    }

    private Uni<Object> locked(Function<MutinyLease, Uni<?>> work) {
        return shop.request(() -> shop.guard.withLock(locks, request, work));
    }

    /** Takes the lock of the other item first. */
    private Uni<Object> lockedTwice(BiFunction<MutinyLease, MutinyLease, Uni<?>> work) {
        return shop.request(() -> shop.guard.withLock(
                locks, otherRequest, outer -> shop.guard.withLock(locks, request, inner -> work.apply(outer, inner))));
    }

    private void whileEnforced(Runnable test) {
        await(shop.guard.enforce("item", "concat('item:', sku)"));
        try {
            test.run();
        } finally {
            await(shop.guard.lift("item"));
        }
    }

    private Uni<Object> sellBoth(Client client, MutinyLease lease) {
        return switch (client) {
            case SQL -> shop.guard.write(lease, connection -> sell(connection).chain(() -> sell(connection, otherSku)));
            case HIBERNATE ->
                shop.sessions.write(
                        lease,
                        session -> change(session)
                                .chain(() -> session.find(Item.class, otherSku))
                                .invoke(item -> item.sold++));
        };
    }

    /** Runs work that can sell the item. With Hibernate, a sale finds its session as Panache does. */
    private Uni<Object> write(Client client, MutinyLease lease, Function<Supplier<Uni<?>>, Uni<?>> work) {
        return switch (client) {
            case SQL -> shop.guard.write(lease, connection -> work.apply(() -> sell(connection)));
            case HIBERNATE ->
                shop.sessions.write(
                        lease,
                        session -> work.apply(() -> shop.factory.withTransaction(
                                current -> change(current).call(current::flush))));
        };
    }

    private Uni<?> sell(SqlConnection connection) {
        return sell(connection, sku);
    }

    private static Uni<?> sell(SqlConnection connection, String item) {
        String ofItem = " WHERE sku = '" + item + "'";
        return Shop.number(connection, "SELECT sold FROM item" + ofItem)
                .chain(sold -> send(connection, "UPDATE item SET sold = " + (sold + 1) + ofItem));
    }

    private Uni<Item> sellUnguarded() {
        return shop.factory.withTransaction(this::change);
    }

    private Uni<Item> change(Mutiny.Session session) {
        return session.find(Item.class, sku).invoke(item -> item.sold++);
    }

    private long sold() {
        return sold(sku);
    }

    private long sold(String item) {
        return shop.number("SELECT sold FROM item WHERE sku = '" + item + "'");
    }

    private static FencingToken later(MutinyLease lease) {
        return new FencingToken(lease.token().value() + 1000, lease.token().holder());
    }
}
