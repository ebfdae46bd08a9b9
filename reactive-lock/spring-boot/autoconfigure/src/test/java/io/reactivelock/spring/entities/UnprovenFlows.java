package io.reactivelock.spring.entities;

import static io.reactivelock.spring.entities.Flow.refused;
import static io.reactivelock.spring.entities.Flow.stores;
import static io.reactivelock.spring.entities.Rows.SALE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockRequest;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.entities.Model.Product;
import io.reactivelock.spring.entities.Model.Total;
import io.reactivelock.spring.entities.Model.Voucher;
import jakarta.persistence.TypedQuery;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.dao.OptimisticLockingFailureException;

/** Flows on the entity of a view, whose row is read only when the method loads or writes it. */
final class UnprovenFlows {
    static final String USE = "UPDATE voucher SET used = used + 1 WHERE id = ?";

    /** Hides an entity from the method's arguments. */
    private static final ThreadLocal<Voucher> AMBIENT = new ThreadLocal<>();

    private record Order(Map<String, List<Optional<Voucher>>> vouchers) {}

    private UnprovenFlows() {}

    static Stream<Flow> withOneUser() {
        return Stream.of(
                stores("used:2", "a passed entity of a view is written in two calls", r -> {
                    Voucher early = r.voucher();
                    r.locked(early::use);
                    r.locked(early::use);
                }),
                stores("used:1", "its write replaces the method's own JPQL update", r -> {
                    Voucher early = r.voucher();
                    r.locked(
                            () -> r.shop.entities
                                    .createQuery("update voucher set used = 7 where id = ?1")
                                    .setParameter(1, r.id)
                                    .executeUpdate(),
                            early::use);
                }),
                stores("used:1", "the method updates its row with SQL, and only reads the entity", r -> {
                    Voucher early = r.voucher();
                    r.locked(() -> r.sql(USE), () -> assertThat(early.used()).isZero());
                }),
                stores("used:1", "a job without a bean name gets its proxy", r -> {
                    ((Shop.Service) initializeWithoutName(r.shop, new Shop.Service()))
                            .locked(r.id, () -> r.voucher().use());
                }),
                stores("sold:1", "a passed entity without a table does not fail the commit", r -> {
                    Total early = r.total();
                    r.locked(() -> r.product().setSold(early.sold + 1));
                }));
    }

    static Stream<Flow> withAnotherHolder() {
        return Stream.of(
                loads("its ID", Rows::voucher),
                loads("a reference", r -> r.shop.entities.getReference(Voucher.class, r.id)),
                loads("a query", r -> query(r).getSingleResult()),
                loads("a stream", r -> {
                    try (Stream<Voucher> all = query(r).getResultStream()) {
                        return all.findFirst().orElseThrow();
                    }
                }),
                loads("a native query", r -> (Voucher) r.shop.entities
                        .createNativeQuery("SELECT * FROM voucher WHERE id = ?1", Voucher.class)
                        .setParameter(1, r.id)
                        .getSingleResult()),
                loads("the association of a new entity", r -> r.gift().voucher),
                stores("used:2", "a load by the association of a refreshed entity sees the other update", r -> {
                    r.givenGift();
                    r.gift().voucher.used();
                    r.rival(USE);
                    r.locked(() -> r.gift().voucher.use());
                }),
                stores("sold:2 used:1", "the view does not keep an unrelated entity from its early refresh", r -> {
                    Product early = r.product();
                    Voucher passed = r.voucher();
                    r.rival(SALE);
                    r.locked(early::sell, passed::use);
                }),
                stores("used:2", "the method refreshes a passed entity itself", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    r.locked(() -> r.shop.entities.refresh(early), early::use);
                }),
                refused("used:1", "the method writes an outdated argument", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    r.locked(early::use);
                }),
                refused("used:1", "the method deletes an outdated argument", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    r.locked(() -> r.shop.entities.remove(early));
                }),
                refused("used:1", "the method only reads an outdated entity in a DTO", r -> {
                    Order order = new Order(Map.of("gifts", List.of(Optional.of(r.voucher()))));
                    r.rival(USE);
                    r.locked(() -> r.product().setNote(order.vouchers().toString()));
                }),
                refused("used:1", "the method reads an outdated argument, and then loads it", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    r.locked(early::used, () -> r.voucher().use());
                }),
                refused("used:1", "the method reads an outdated argument, and clears the session", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    r.locked(
                            early::used,
                            r.shop.entities::clear,
                            () -> r.product().sell());
                }),
                refused("used:1", "the method reads an outdated argument, and commits in its second nested lock", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    r.shop.service.lockOnly(r.id, () -> {
                        early.used();
                        r.shop.service.lockOnly("first:" + r.id, () -> {});
                        r.shop.service.locked(
                                "second:" + r.id, () -> r.product().sell());
                    });
                }),
                refused("used:1", "the method retries with an outdated argument after its conflict", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    Runnable attempt =
                            () -> r.shop.service.inTransaction(() -> r.product().setSold(early.used() + 1));
                    r.shop.service.lockOnly(r.id, () -> {
                        assertThatThrownBy(attempt::run).isInstanceOf(OptimisticLockingFailureException.class);
                        attempt.run();
                    });
                }),
                refused("used:1", "the method writes an outdated entity from outside its arguments", r -> {
                    AMBIENT.set(r.voucher());
                    r.rival(USE);
                    try {
                        r.locked(() -> AMBIENT.get().use());
                    } finally {
                        AMBIENT.remove();
                    }
                }),
                refused("used:1", "a holder without arguments can have read any entity", r -> {
                    Voucher early = r.voucher();
                    r.rival(USE);
                    try (HeldLock _ = r.shop.locks.acquire(LockRequest.of("item:" + r.id))) {
                        r.shop.service.inTransaction(() -> r.product().setSold(early.used() + 1));
                    }
                }));
    }

    /** Does what a job factory for Quartz does, but skips the post-processor of Boot that rejects a null name. */
    private static Object initializeWithoutName(Shop shop, Object bean) {
        Object result = bean;
        for (BeanPostProcessor each : ((AbstractBeanFactory) shop.context.getBeanFactory()).getBeanPostProcessors()) {
            if (!(each instanceof ConfigurationPropertiesBindingPostProcessor)) {
                result = each.postProcessAfterInitialization(each.postProcessBeforeInitialization(result, null), null);
            }
        }
        return result;
    }

    private static Flow loads(String way, Function<Rows, Voucher> load) {
        return stores("used:2", "a load by " + way + " sees the other update", r -> {
            r.givenGift();
            r.voucher();
            r.rival(USE);
            r.locked(() -> load.apply(r).use());
        });
    }

    private static TypedQuery<Voucher> query(Rows r) {
        return r.shop.entities
                .createQuery("from voucher where id = ?1", Voucher.class)
                .setParameter(1, r.id);
    }
}
