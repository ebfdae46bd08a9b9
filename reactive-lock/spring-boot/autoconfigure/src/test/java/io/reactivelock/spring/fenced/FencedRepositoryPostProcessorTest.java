package io.reactivelock.spring.fenced;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.spring.fenced.FencedShop.request;
import static io.reactivelock.spring.fenced.FencedShop.sku;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.spring.UnfencedWriteException;
import io.reactivelock.spring.fenced.FencedShop.FencedItem;
import io.reactivelock.spring.fenced.FencedShop.FencedNote;
import io.reactivex.rxjava3.core.Observable;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.TransactionDefinition;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@Tag("full")
class FencedRepositoryPostProcessorTest {
    @AutoClose
    private static FencedShop shop;

    @BeforeAll
    static void open() {
        shop = new FencedShop();
    }

    @BeforeEach
    void clearChecks() {
        shop.checks.clear();
    }

    @AfterEach
    void noConnectionIsLeft() {
        shop.requireAllConnections();
    }

    /** Returns each kind of repository write, applied to an item with 5 units. */
    static Stream<Function<String, Mono<?>>> writes() {
        Stream<Function<String, Mono<?>>> ofJava = Stream.of(
                sku -> shop.items.add(sku, 1),
                sku -> shop.items.addReturning(sku, 1),
                sku -> shop.items.addAll(List.of(sku), 1),
                sku -> shop.items.deleteById(sku),
                sku -> shop.items.deleteById(Mono.just(sku)),
                sku -> shop.items.deleteAllById(List.of(sku)),
                sku -> shop.items.findById(sku).flatMap(shop.items::delete),
                sku -> shop.items.findById(sku).flatMap(item -> shop.items.deleteAll(List.of(item))),
                sku -> shop.items.deleteAll(shop.items.findById(sku)),
                sku -> changed(sku).flatMap(shop.items::save),
                sku -> changed(sku)
                        .flatMap(item -> shop.items.saveAll(List.of(item)).single()),
                sku -> shop.items.saveAll(changed(sku)).single(),
                sku -> changed(sku).flatMap(item -> shop.items.saveTwice(item).last()),
                sku -> shop.leased.add(sku, 1),
                sku -> shop.leased.deleteAll(shop.leased.findById(sku)),
                sku -> shop.leased.deleteBySku(Mono.just(sku)).single(),
                sku -> changed(sku)
                        .flatMap(item -> shop.items.saveAll(onlyOnce(item)).single()),
                sku -> shop.rx.addReturning(sku, 1),
                sku -> changed(sku).flatMap(item -> shop.rx.deleteAll(Observable.just(item))),
                sku -> shop.named.add(sku, 1),
                sku -> shop.named.addReturning(sku, 1),
                sku -> shop.named.addAll(List.of(sku), 1),
                sku -> shop.named.deleteById(sku),
                sku -> changed(sku).flatMap(shop.named::save),
                sku -> shop.named.saveAll(changed(sku)).single());
        return Stream.concat(ofJava, new CoroutineItemsCaller(shop.coroutines).writes().stream());
    }

    /** Returns an iterable that can be iterated only once, like a stream. */
    @SuppressWarnings("StreamToIterable") // the test needs a second iteration to fail
    private static <T> Iterable<T> onlyOnce(T element) {
        return Stream.of(element)::iterator;
    }

    private static Mono<FencedItem> changed(String sku) {
        return shop.items.findById(sku).doOnNext(item -> item.units++);
    }

    @ParameterizedTest
    @MethodSource("writes")
    void aWriteUnderItsLockIsCheckedAndCommitted(Function<String, Mono<?>> write) {
        String sku = shop.stocked(5);

        shop.under(sku, lease -> write.apply(sku).hasElement()).block(PATIENCE);

        assertThat(shop.units(sku)).isIn(6, -1);
        assertThat(shop.checks.all()).isNotEmpty().containsOnly(Set.of("item:" + sku));
    }

    @ParameterizedTest
    @MethodSource("writes")
    void aWriteWithoutALeaseIsRefusedBeforeItIsSent(Function<String, Mono<?>> write) {
        String sku = shop.stocked(5);

        assertThatThrownBy(() -> write.apply(sku).hasElement().block(PATIENCE))
                .isInstanceOf(UnfencedWriteException.class)
                .hasMessageContaining("no lease")
                // a coroutine wraps the exception in a copy
                .satisfies(e -> assertThat(NestedExceptionUtils.getMostSpecificCause(e))
                        .isInstanceOf(UnfencedWriteException.class));

        assertThat(shop.units(sku)).isEqualTo(5);
        assertThat(shop.checks.all()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("writes")
    void refusesAStaleHolder(Function<String, Mono<?>> write) {
        String sku = shop.stocked(5);

        assertThatThrownBy(() -> shop.under(
                                sku,
                                lease -> shop.overtake(lease)
                                        .then(Mono.defer(() -> write.apply(sku)))
                                        .hasElement())
                        .block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);

        assertThat(shop.units(sku)).isEqualTo(5);
    }

    @Test
    void refusesALeaseOfAnotherLock() {
        String sku = shop.stocked(5);

        assertThatThrownBy(
                        () -> shop.under(sku(), lease -> shop.items.add(sku, 1)).block(PATIENCE))
                .isInstanceOf(UnfencedWriteException.class)
                .hasMessageContaining("no lease for 'item:" + sku + "'")
                .hasMessageContaining("ItemsByExpression.add");
    }

    @Test
    void explainsAReturnTypeThatCarriesNoContext() {
        String sku = shop.stocked(5);

        assertThatThrownBy(() -> shop.under(
                                sku, lease -> Mono.from(shop.rx.deleteById(sku).toFlowable()))
                        .block(PATIENCE))
                .isInstanceOf(UnfencedWriteException.class)
                .hasMessageContaining("return a Mono or a Flux");

        assertThat(shop.units(sku)).isEqualTo(5);
        assertThat(shop.rx.existsById(sku).blockingGet()).isTrue();
    }

    @Test
    void readsNeedNoLease() {
        String sku = shop.stocked(5);

        assertThat(shop.items.units(sku).block(PATIENCE)).isEqualTo(5);
        assertThat(shop.items.existsById(sku).block(PATIENCE)).isTrue();
        assertThat(shop.checks.all()).isEmpty();
    }

    @Test
    void findsTheOuterOfTwoNestedLeases() {
        String sku = shop.stocked(5);

        shop.under(sku, outer -> shop.under(sku(), inner -> shop.items.add(sku, 1)))
                .block(PATIENCE);

        assertThat(shop.units(sku)).isEqualTo(6);
    }

    @Test
    void severalResourcesAreCheckedTogether() {
        String one = shop.stocked(5);
        String two = shop.stocked(5);
        Set<String> both = Set.of("item:" + one, "item:" + two);

        shop.under(one, outer -> shop.under(two, inner -> shop.items.addAll(List.of(one, two), 1)))
                .block(PATIENCE);
        shop.under(
                        one,
                        outer -> shop.under(
                                two,
                                inner -> shop.items
                                        .saveAll(changed(one).concatWith(changed(two)))
                                        .then()))
                .block(PATIENCE);
        shop.under(one, outer -> shop.under(two, inner -> shop.items.deleteAllById(List.of(one, two))))
                .block(PATIENCE);

        assertThat(shop.checks.all()).containsExactly(both, both, both);
        assertThat(List.of(shop.units(one), shop.units(two))).containsOnly(-1);
    }

    @Test
    void refusesAllWritesIfOneResourceHasNoLease() {
        String one = shop.stocked(5);
        String two = shop.stocked(5);

        assertThatThrownBy(() -> shop.under(
                                one,
                                lease -> shop.items
                                        .saveAll(changed(one).concatWith(changed(two)))
                                        .then())
                        .block(PATIENCE))
                .isInstanceOf(UnfencedWriteException.class)
                .hasMessageContaining(two);

        assertThat(shop.units(one)).isEqualTo(5);
    }

    @Test
    void checksNothingForAnEmptyWrite() {
        assertThat(shop.items.saveAll(List.of()).collectList().block(PATIENCE)).isEmpty();
        assertThat(shop.items.saveAll(Flux.<FencedItem>empty()).collectList().block(PATIENCE))
                .isEmpty();
        assertThat(shop.checks.all()).isEmpty();
    }

    @Test
    void failsIfTheExpressionCannotNameTheRow() {
        String sku = shop.stocked(5);

        assertThatThrownBy(() ->
                        shop.under(sku, lease -> shop.items.addByCode(sku, 1)).block(PATIENCE))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("ItemsByExpression.addByCode")
                .hasMessageContaining("'sku'");
        assertThatThrownBy(
                        () -> shop.under(sku, lease -> shop.items.deleteAll()).block(PATIENCE))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("deleteAll");

        assertThat(shop.units(sku)).isEqualTo(5);
    }

    @Test
    void theAnnotationOfAnEntityFencesItsRepositories() {
        String sku = sku();

        FencedNote note = get(shop.under(sku, lease -> shop.notes.save(new FencedNote(null, sku, "new"))));
        Long id = Objects.requireNonNull(note.id());
        assertThatThrownBy(() ->
                        shop.notes.save(new FencedNote(id, sku, "changed")).block(PATIENCE))
                .isInstanceOf(UnfencedWriteException.class);
        // the id alone does not identify the lock
        assertThatThrownBy(() ->
                        shop.under(sku, lease -> shop.notes.deleteById(id)).block(PATIENCE))
                .isInstanceOf(IllegalStateException.class);
        Long deleted = shop.under(sku, lease -> shop.notes.deleteBySku(sku)).block(PATIENCE);

        assertThat(deleted).isEqualTo(1);
    }

    @Test
    void keepsOptimisticLockingWorking() {
        String sku = shop.stocked(5);
        FencedItem old = get(shop.items.findById(sku));

        shop.under(sku, lease -> shop.items.add(sku, 1)).block(PATIENCE);

        assertThatThrownBy(() -> shop.under(sku, lease -> shop.items.save(old)).block(PATIENCE))
                .isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(shop.units(sku)).isEqualTo(6);
    }

    @Test
    void checksEachSubscription() {
        String sku = shop.stocked(5);
        Mono<Integer> write = shop.items.add(sku, 1);

        shop.under(sku, lease -> write.then(write)).block(PATIENCE);

        assertThat(shop.units(sku)).isEqualTo(7);
        assertThat(shop.checks.all()).hasSize(2);
    }

    @Test
    void joinsTheSurroundingTransaction() {
        String sku = shop.stocked(5);

        assertThatThrownBy(() -> shop.under(
                                sku,
                                lease -> shop.items
                                        .add(sku, 1)
                                        .then(Mono.error(new IllegalArgumentException("enough")))
                                        .as(shop.transaction()::transactional))
                        .block(PATIENCE))
                .hasMessage("enough");
        assertThat(shop.units(sku)).isEqualTo(5);

        shop.under(
                        sku,
                        lease -> shop.items
                                .add(sku, 1)
                                .then(shop.unfenced.add(sku, 1))
                                .as(shop.transaction()::transactional))
                .block(PATIENCE);
        assertThat(shop.units(sku)).isEqualTo(7);
    }

    @Test
    void rollsBackAFailedStreamWithoutASurroundingTransaction() {
        String one = shop.stocked(5);
        String two = shop.stocked(5);
        FencedItem old = get(shop.items.findById(two));
        old.version = 7L;

        assertThatThrownBy(() -> shop.under(
                                one,
                                outer -> shop.under(
                                        two,
                                        inner -> shop.items
                                                .saveAll(changed(one).concatWith(Mono.just(old)))
                                                .then()))
                        .block(PATIENCE))
                .isInstanceOf(OptimisticLockingFailureException.class);

        assertThat(shop.units(one)).isEqualTo(5);
    }

    @Test
    void refusesAWriteInAReadOnlyTransaction() {
        String sku = shop.stocked(5);

        assertThatThrownBy(() -> shop.under(sku, lease -> shop.items.add(sku, 1).as(shop.readOnly()::transactional))
                        .block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT));
    }

    @Test
    void aSavepointNeedsACheckBeforeIt() {
        String sku = shop.stocked(5);
        Mono<Integer> nested =
                shop.items.add(sku, 1).as(shop.transaction(TransactionDefinition.PROPAGATION_NESTED)::transactional);

        assertThatThrownBy(() -> shop.under(sku, lease -> nested.as(shop.transaction()::transactional))
                        .block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT));
        assertThat(shop.units(sku)).isEqualTo(5);

        shop.under(sku, lease -> shop.items.add(sku, 1).then(nested).as(shop.transaction()::transactional))
                .block(PATIENCE);
        assertThat(shop.units(sku)).isEqualTo(7);
    }

    /** Returns a write that runs in a new transaction (REQUIRES_NEW). */
    private Mono<Integer> independent(String sku) {
        return shop.items
                .add(sku, 1)
                .as(shop.transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW)::transactional);
    }

    @Test
    void aNewTransactionCommitsEvenIfTheOuterOneRollsBack() {
        String sku = shop.stocked(5);
        Mono<Integer> independent = independent(sku);

        assertThatThrownBy(() -> shop.under(
                                sku,
                                lease -> independent
                                        .then(Mono.error(new IllegalArgumentException("enough")))
                                        .as(shop.transaction()::transactional))
                        .block(PATIENCE))
                .hasMessage("enough");

        assertThat(shop.units(sku)).isEqualTo(6);
    }

    @Test
    void aNewTransactionTimesOutOnTheFenceOfTheOuterOne() {
        String sku = shop.stocked(5);
        // The guard keeps a session's own lock timeout, so only this transaction is impatient.
        Mono<Integer> independent = shop.client
                .sql("SET LOCAL lock_timeout = 100")
                .then()
                .then(shop.items.add(sku, 1))
                .as(shop.transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW)::transactional);

        assertThatThrownBy(() -> shop.under(
                                sku,
                                lease ->
                                        shop.items.add(sku, 1).then(independent).as(shop.transaction()::transactional))
                        .block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.isTransient()).isTrue());

        assertThat(shop.units(sku)).isEqualTo(5);
    }

    @Test
    void concurrentBuyersGetExactlyTheStock() {
        String sku = shop.stocked(20);

        Long sold = Flux.range(0, 60)
                .flatMap(
                        buyer -> shop.under(
                                sku,
                                lease -> shop.items
                                        .findById(sku)
                                        .filter(item -> item.units > 0)
                                        .doOnNext(item -> item.units--)
                                        .flatMap(shop.items::save)),
                        60)
                .count()
                .block(PATIENCE);

        assertThat(sold).isEqualTo(20);
        assertThat(shop.units(sku)).isZero();
    }

    /** {@link #noConnectionIsLeft} checks the connections afterwards. */
    @Test
    void aCancelAtAnyMomentLeavesNoConnectionAndNoLock() {
        String sku = shop.stocked(1_000);
        Mono<Integer> work = shop.under(sku, lease -> shop.items.add(sku, -1).then(shop.items.add(sku, 1)));

        FencedShop.cancelAtAnyMoment(work);

        Lease free = get(shop.locks.acquire(request(sku)));
        assertThat(free.release().block(PATIENCE)).isTrue();
    }

    @Test
    void tellsAHolderToAdvanceTheFenceFirst() {
        String sku = sku();

        assertThatThrownBy(() -> shop.locks
                        .withLock(LockRequest.of("item:" + sku), lease -> shop.leased.save(new FencedItem(sku, 3)))
                        .block(PATIENCE))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContaining("advance");

        assertThat(shop.units(sku)).isEqualTo(-1);
    }
}
