package io.reactivelock.fencing.mutiny;

import static io.reactivelock.fencing.mutiny.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Lock calls and writes inside a Hibernate Reactive transaction. (A15) */
@Tag("full")
class NestedCallsTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static final String RELEASED_EARLY = "would be released before the transaction";

    private static Shop shop;

    private final MutinyLockClient locks = MutinyLockClient.create(InMemoryLockBackend.create());
    private final String sku = UUID.randomUUID().toString();
    private final LockRequest item = request("item:" + sku);
    private final LockRequest order = request("order:" + sku);

    @BeforeAll
    static void start() {
        shop = Shop.onPostgres(POSTGRES.server());
    }

    @AfterAll
    static void stop() {
        shop.close();
    }

    @BeforeEach
    void addTheItem() {
        await(Shop.send(shop.pool, "INSERT INTO item VALUES ('" + sku + "', 0)"));
    }

    @AfterEach
    void closeTheClient() {
        await(locks.close());
    }

    @Test
    void acceptsAReentrantRequestInsideAWrite() {
        Multi<Item> stream = locks.withLockMany(item, lease -> sell().toMulti());

        run(write(
                item,
                () -> shop.guard
                        .withLock(locks, item, lease -> sell())
                        .chain(() -> locks.tryWithLock(item, lease -> sell()))
                        .chain(() -> stream.collect().last())));

        assertThat(sold()).isEqualTo(3);
    }

    @Test
    void nestedWriteRollsBackWithTheOuterOne() {
        RuntimeException failure = new RuntimeException("declined");

        assertThatThrownBy(() ->
                        run(write(item, () -> write(item, this::sell).onItem().failWith(() -> failure))))
                .isSameAs(failure);

        assertThat(sold()).isZero();
    }

    /** Writes under different inner locks share the outer fence, so two of them could overlap and lose an update. */
    @Test
    void rejectsNestingForALockOtherThanTheWritesOwn() {
        Uni<Object> reentrant = shop.guard.withLock(locks, item, lease -> write(order, () -> write(item, this::sell)));
        Uni<Object> joining = shop.guard.withLock(
                locks, item, lease -> write(order, () -> shop.sessions.write(lease, session -> sell())));

        assertThatThrownBy(() -> run(reentrant)).hasMessageContaining(RELEASED_EARLY);
        assertThatThrownBy(() -> run(joining)).hasMessageContaining("opens its own transaction");
        assertThat(sold()).isZero();
    }

    @Test
    void aNestedWriteJoinsLockAllAndWriteForEachOfItsLocks() {
        run(shop.sessions.lockAllAndWrite(
                locks,
                List.of(item, order),
                outer -> write(item, this::sell)
                        .chain(() -> write(order, this::sell))
                        .chain(() -> shop.sessions.lockAllAndWrite(locks, List.of(order, item), inner -> sell()))));

        assertThat(sold()).isEqualTo(3);
    }

    @Test
    void parallelWritesWithNestedCallsLoseNoUpdate() {
        run(shop.guard.withLock(locks, item, lease -> {
            Uni<Object> sale = shop.sessions.write(lease, session -> write(item, this::sell));
            return Uni.join().all(Collections.nCopies(10, sale)).andFailFast();
        }));

        assertThat(sold()).isEqualTo(10);
    }

    @Test
    void rejectsANestedWriteWhoseLeaseWasNotChecked() {
        Uni<Object> sale =
                locks.withLock(item, lease -> write(order, () -> shop.sessions.write(lease, session -> sell())));

        assertThatThrownBy(() -> run(sale)).hasMessageContaining("opens its own transaction");
    }

    @Test
    void rejectsANestedCallInATransactionThatAnotherCouldOverlap() {
        Uni<Item> nested = locks.withLock(item, lease -> sell());

        assertThatThrownBy(() -> run(locks.withLock(item, lease -> shop.factory.withTransaction(session -> nested))))
                .hasMessageContaining(RELEASED_EARLY);
        assertThatThrownBy(() -> run(locks.withLock(item, lease -> write(order, () -> nested))))
                .hasMessageContaining(RELEASED_EARLY);
    }

    @Test
    void recoveredFailureCommitsAsInHibernatesOwnNestedTransaction() {
        Supplier<Uni<?>> failing = () -> sell().onItem().failWith(() -> new IllegalArgumentException("declined"));

        await(shop.request(() -> shop.factory.withTransaction(outer -> shop.factory
                .withTransaction(inner -> failing.get().replaceWithVoid())
                .onFailure()
                .recoverWithNull())));
        assertThat(sold()).isEqualTo(1);

        run(write(item, () -> write(item, failing).onFailure().recoverWithNull()));
        assertThat(sold()).isEqualTo(2);
    }

    @Test
    void rejectsANestedWriteOnce() {
        Uni<Object> once = shop.guard.withLock(
                locks, item, lease -> shop.sessions.writeOnce(lease.name(), lease.token(), "sale", session -> sell()));

        assertThatThrownBy(() -> run(write(item, () -> once))).hasMessageContaining("opens its own transaction");
    }

    @Test
    void rejectsAReentrantRequestThatNeedsANewLease() {
        MutinyLockClient other = MutinyLockClient.create(InMemoryLockBackend.create());
        try {
            assertThatThrownBy(() -> run(write(item, () -> locks.withLock(order, lease -> sell()))))
                    .hasMessageContaining(RELEASED_EARLY);
            assertThatThrownBy(() -> run(write(item, () -> other.withLock(item, lease -> sell()))))
                    .hasMessageContaining(RELEASED_EARLY);
        } finally {
            await(other.close());
        }
    }

    @Test
    void acceptsALockInsideATransactionThatCannotCommit() {
        Item changed = await(shop.request(() -> shop.factory.withTransaction((session, transaction) -> {
            transaction.markForRollback();
            return locks.<Item>withLock(item, lease -> sell());
        })));

        assertThat(changed.sold).isEqualTo(1);
        assertThat(sold()).isZero();
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name)
                .waitTime(Duration.ofMinutes(2))
                .leaseTime(Duration.ofMinutes(10))
                .reentrant();
    }

    private static void run(Uni<?> call) {
        await(shop.request(() -> call));
    }

    private Uni<Object> write(LockRequest request, Supplier<Uni<?>> work) {
        return shop.guard.withLock(locks, request, lease -> shop.sessions.write(lease, session -> work.get()));
    }

    private Uni<Item> sell() {
        return shop.factory.withTransaction(
                session -> session.find(Item.class, sku).invoke(found -> found.sold++));
    }

    private long sold() {
        return shop.number("SELECT sold FROM item WHERE sku = '" + sku + "'");
    }
}
