package io.reactivelock.spring.entities;

import static io.reactivelock.spring.entities.Flow.refused;
import static io.reactivelock.spring.entities.Flow.stores;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.entities.Model.Invoice;
import io.reactivelock.spring.entities.Model.Permit;
import io.reactivelock.spring.entities.Model.Wallet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** Flows on PostgreSQL whose transactions select their tenant. The default schema has a row with the same ID. */
final class TenantFlows {
    private static final String DEPOSIT = "UPDATE acme.wallet SET cents = cents + 1 WHERE id = ?";
    private static final String CARD = "INSERT INTO card (id, cards) VALUES (?, 'a')";

    private TenantFlows() {}

    static Stream<Flow> all() {
        return Stream.of(
                leaves(
                        101,
                        "the method loads its tenant's row",
                        (r, _) -> inAcme(r, () -> wallet(r).deposit())),
                leaves(101, "the method writes its tenant's passed entity", (r, early) -> inAcme(r, early::deposit)),
                leaves(
                        100,
                        "the method only reads it",
                        (r, early) -> inAcme(r, () -> assertThat(early.cents).isEqualTo(100))),
                leaves(100, "a method for no tenant leaves the entity alone", (r, early) -> {
                    r.locked();
                    assertThat(early.cents).isEqualTo(100);
                }),
                leaves(
                        101,
                        "the method clears the session, and merges the entity",
                        (r, early) -> inAcme(r, () -> {
                            r.shop.entities.clear();
                            early.deposit();
                            r.save(early);
                        })),
                leaves(
                        7,
                        "the method updates its row with JPQL",
                        (r, early) -> inAcme(
                                r,
                                () -> r.shop.entities
                                        .createQuery("update wallet set cents = 7 where id = ?1")
                                        .setParameter(1, early.id)
                                        .executeUpdate())),
                leaves(102, "a load sees another holder's update of the tenant's row", (r, _) -> {
                    r.rival(DEPOSIT);
                    inAcme(r, () -> wallet(r).deposit());
                }),
                refused("", "the write of an outdated entity fails, although the default row is equal", r -> {
                    Wallet early = givenWallets(r, 100);
                    r.rival(DEPOSIT);
                    inAcme(r, early::deposit);
                }),
                leaves(100, "the method clears the session of an entity with a loaded collection", (r, early) -> {
                    r.given(CARD);
                    early.countCards();
                    inAcme(r, r.shop.entities::clear, early::countCards);
                }),
                refused("", "it fails if another holder has changed that collection", r -> {
                    Wallet early = givenWallets(r, 9000);
                    early.countCards();
                    r.rival(CARD);
                    inAcme(r, r.shop.entities::clear, early::countCards);
                }),
                leaves(
                        100,
                        "a transaction for no tenant records the failure of the tenant's",
                        (r, early) -> r.shop.service.lockOnly(r.id, () -> {
                            r.shop.service.inTransaction(() -> {
                                selectAcme(r);
                                early.countCards();
                                TransactionAspectSupport.currentTransactionStatus()
                                        .setRollbackOnly();
                            });
                            r.shop.service.inTransaction(r::product);
                        })),
                stores("", "the first transaction cannot see the argument's table", r -> readLater(r, givenInvoice(r))),
                refused("", "the second one then finds that the argument is outdated", r -> {
                    Invoice early = givenInvoice(r);
                    r.rival("UPDATE acme.invoice SET paid = 1 WHERE id = ?");
                    readLater(r, early);
                }),
                stores("", "a row under row security is copied only when the method loads it", r -> {
                    r.given("INSERT INTO permit (id, uses) VALUES (?, 0)");
                    Permit early = r.shop.entities.find(Permit.class, r.id);
                    r.rival("UPDATE permit SET uses = 1 WHERE id = ?");
                    r.locked();
                    assertThat(early.uses).isZero();
                    r.locked(() -> r.shop.entities.find(Permit.class, r.id));
                    assertThat(early.uses).isOne();
                }));
    }

    private static Flow leaves(int cents, String name, BiConsumer<Rows, Wallet> steps) {
        return stores("", name, r -> {
            steps.accept(r, givenWallets(r, 9000));

            assertThat(r.value("SELECT cents FROM acme.wallet WHERE id = ?")).isEqualTo(String.valueOf(cents));
            assertThat(r.value("SELECT cents FROM public.wallet WHERE id = ?")).isEqualTo("9000");
        });
    }

    /** Returns the wallet of acme, which has 100 cents. */
    private static Wallet givenWallets(Rows r, int defaultCents) {
        r.given(
                "INSERT INTO public.wallet (id, cents) VALUES (?, " + defaultCents + ")",
                "INSERT INTO acme.wallet (id, cents) VALUES (?, 100)");
        List<Wallet> loaded = new ArrayList<>();
        r.shop.service.inTransaction(() -> {
            selectAcme(r);
            loaded.add(wallet(r));
        });
        return loaded.getFirst();
    }

    private static Invoice givenInvoice(Rows r) {
        r.given("INSERT INTO acme.invoice (id, paid) VALUES (?, 0)");
        r.shop.service.inTransaction(() -> {
            selectAcme(r);
            r.shop.entities.find(Invoice.class, r.id);
        });
        return r.shop.entities.find(Invoice.class, r.id);
    }

    private static void readLater(Rows r, Invoice early) {
        r.shop.service.lockOnly(r.id, () -> {
            r.shop.service.inTransaction(r::product);
            r.shop.service.inTransaction(() -> {
                selectAcme(r);
                assertThat(early.paid).isZero();
            });
        });
    }

    private static void inAcme(Rows r, Runnable... steps) {
        r.locked(() -> selectAcme(r), () -> Stream.of(steps).forEach(Runnable::run));
    }

    private static void selectAcme(Rows r) {
        r.shop.sql.execute("SET LOCAL search_path = acme, public");
    }

    private static Wallet wallet(Rows r) {
        return r.shop.entities.find(Wallet.class, r.id);
    }
}
