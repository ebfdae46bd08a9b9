package io.reactivelock.spring.entities;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.entities.Flow.refused;
import static io.reactivelock.spring.entities.Flow.stores;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.reactivelock.spring.entities.Model.Gift;
import io.reactivelock.spring.entities.Model.Product;
import java.lang.ref.WeakReference;
import java.util.stream.Stream;

/** Flows on values whose change is easy to miss, or that are expensive to keep. */
final class ValueFlows {
    private static final String EARLIER = "UPDATE product SET checked = '2027-01-01 12:00:00.6' WHERE id = ?";
    private static final String ROUNDED = "UPDATE product SET checked = '2027-01-01 12:00:01' WHERE id = ?";
    private static final String TO_ACCOUNT = "UPDATE gift SET kind = 'account' WHERE id = ?";
    private static final String LONG = "x".repeat(100);

    private ValueFlows() {}

    static Stream<Flow> all() {
        return Stream.of(
                stores("sold:2", "a save keeps another holder's time, which looks like a rounded one", r -> {
                    r.given(EARLIER);
                    r.locked(() -> r.product().sell());
                    r.rival(ROUNDED);
                    r.locked(() -> r.product().sell());
                    assertThat(r.value("SELECT checked FROM product WHERE id = ?"))
                            .startsWith("2027-01-01 12:00:01");
                }),
                refused("", "a detached entity cannot overwrite such a time", r -> {
                            r.given(EARLIER);
                            Product early = r.product();
                            r.rival(ROUNDED);
                            r.saveLocked(early, early::sell);
                        })
                        .withoutView(),
                stores("", "a save keeps the new type of an @Any with the same ID", r -> {
                    r.givenGift();
                    Gift early = r.gift();
                    r.rival(TO_ACCOUNT);
                    r.locked(early::open);
                    assertThat(r.value("SELECT kind FROM gift WHERE id = ?")).isEqualTo("account");
                }),
                refused("", "a detached entity cannot overwrite that type", r -> {
                            r.givenGift();
                            Gift early = r.gift();
                            r.rival(TO_ACCOUNT);
                            r.saveLocked(early, early::open);
                        })
                        .withoutView(),
                stores("", "a passed entity with a large object is refreshed", r -> {
                    r.givenGift();
                    r.shop.service.inTransaction(() -> r.gift().setCard(LONG));
                    Gift early = r.gift();
                    r.rival("UPDATE gift SET opened = 1 WHERE id = ?");
                    r.locked(early::open);
                    assertThat(r.value("SELECT opened FROM gift WHERE id = ?")).isEqualTo("2");
                }),
                stores("sold:2 note:" + LONG + "b", "a detached entity with a long text is saved twice", r -> {
                            r.given(note("a"));
                            Product early = r.product();
                            r.saveLocked(early, early::sell, () -> early.setNote(LONG + "b"));
                            r.saveLocked(early, early::sell);
                        })
                        .withoutView(),
                refused("note:" + LONG + "BB", "it cannot overwrite another text with the same hash code", r -> {
                            r.given(note("Aa"));
                            Product early = r.product();
                            r.rival(note("BB"));
                            r.saveLocked(early, early::sell);
                        })
                        .withoutView(),
                stores("note:" + LONG, "the history does not retain a long text", r -> {
                            r.given(note(""));
                            Product early = r.product();
                            WeakReference<?> text = new WeakReference<>(early.note);
                            early.setNote("short");
                            await().atMost(PATIENCE).until(() -> isCollected(text));
                            assertThat(early.note).isEqualTo("short");
                        })
                        .withoutView()
                        .onlyWithTheLock());
    }

    private static String note(String end) {
        return "UPDATE product SET note = '" + LONG + end + "' WHERE id = ?";
    }

    private static boolean isCollected(WeakReference<?> reference) {
        System.gc();
        return reference.refersTo(null);
    }
}
