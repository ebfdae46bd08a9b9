package io.reactivelock.spring.entities;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockRequest;
import io.reactivelock.spring.entities.Model.Account;
import io.reactivelock.spring.entities.Model.Gift;
import io.reactivelock.spring.entities.Model.Parcel;
import io.reactivelock.spring.entities.Model.Product;
import io.reactivelock.spring.entities.Model.Review;
import io.reactivelock.spring.entities.Model.Shelf;
import io.reactivelock.spring.entities.Model.Ticket;
import io.reactivelock.spring.entities.Model.Total;
import io.reactivelock.spring.entities.Model.Voucher;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.jspecify.annotations.Nullable;

/** One row of each entity, all with the same ID and the same lock, and the steps of a flow on them. */
final class Rows {
    static final String SALE = "UPDATE product SET sold = sold + 1 WHERE id = ?";
    static final String NOTE = "UPDATE product SET note = 'x' WHERE id = ?";

    final Shop shop;
    final String id = UUID.randomUUID().toString();

    /** Whether {@link #locked} takes the lock, or only begins a transaction. */
    final boolean isLocking;

    private boolean hasRival;

    Rows(Shop shop, boolean isLocking) {
        this.shop = shop;
        this.isLocking = isLocking;
        given(
                "INSERT INTO shelf (id, weight) VALUES (?, 0)",
                "INSERT INTO product (id, shelf_id, sold, width, height) SELECT id, id, 0, 0, 0 FROM shelf WHERE id = ?",
                "INSERT INTO account (id, version, balance) VALUES (?, 0, 0)",
                "INSERT INTO voucher (id, used) VALUES (?, 0)",
                "INSERT INTO ticket (id, scans) VALUES (?, 0)",
                "INSERT INTO seat_ticket (id, seat) VALUES (?, 0)");
    }

    static String tag(String name) {
        return "INSERT INTO tag (id, tags) VALUES (?, '" + name + "')";
    }

    static String review(int stars) {
        return "INSERT INTO review (product_id, stars) VALUES (?, " + stars + ")";
    }

    /** Runs statements, whose parameter is the ID, outside the application. */
    void given(String... statements) {
        for (String statement : statements) {
            shop.outside.update(statement, id);
        }
    }

    /** Runs statements as another holder of the lock. */
    void rival(String... statements) {
        hasRival = true;
        CompletableFuture.runAsync(
                        () -> locked(() -> Stream.of(statements).forEach(this::sql)), task -> new Thread(task).start())
                .join();
    }

    boolean hasRival() {
        return hasRival;
    }

    void sql(String statement) {
        shop.sql.update(statement, id);
    }

    Product product() {
        return shop.entities.find(Product.class, id);
    }

    /** Stores the tag "a" and a review with one star, and returns the product without loading them. */
    Product lazyProduct() {
        given(tag("a"), review(1));
        return product();
    }

    /** Like {@link #lazyProduct}, but loads all collections. */
    Product fullProduct() {
        Product product = lazyProduct();
        Stream.of(product.tags, product.labels, product.steps, product.units, product.reviews)
                .forEach(Hibernate::initialize);
        return product;
    }

    Shelf shelf() {
        return shop.entities.getReference(Shelf.class, id);
    }

    Account account() {
        return shop.entities.find(Account.class, id);
    }

    Ticket ticket() {
        return shop.entities.find(Ticket.class, id);
    }

    Voucher voucher() {
        return shop.entities.find(Voucher.class, id);
    }

    /** Stores a gift with the voucher, whose receiver is the shelf. */
    void givenGift() {
        given("INSERT INTO gift (id, voucher_id, kind, receiver, opened)"
                + " SELECT id, id, 'shelf', id, 0 FROM shelf WHERE id = ?");
    }

    Gift gift() {
        return shop.entities.find(Gift.class, id);
    }

    /** Returns the result of a query outside the application, whose parameter is the ID. */
    @Nullable
    String value(String query) {
        return shop.outside.queryForObject(query, String.class, id);
    }

    Total total() {
        return (Total) shop.entities
                .createNativeQuery("SELECT id, sold FROM product WHERE id = ?1", Total.class)
                .setParameter(1, id)
                .getSingleResult();
    }

    /** Returns an instance that has written its row, and has never read it. */
    Parcel newParcel() {
        Parcel parcel = new Parcel();
        parcel.id = id;
        shop.service.inTransaction(() -> shop.entities.persist(parcel));
        return parcel;
    }

    void locked(Runnable... steps) {
        Runnable work = () -> Stream.of(steps).forEach(Runnable::run);
        if (isLocking) {
            shop.service.locked(id, work);
        } else {
            shop.service.inTransaction(work);
        }
    }

    /** Changes and saves an entity under a permit, which others can hold at the same time. */
    void saveWithPermit(Object entity, Runnable change) {
        shop.locks.runWithLock(LockRequest.of("permit:" + id).permits(1, 8), lease -> {
            change.run();
            save(entity);
        });
    }

    /** Inserts a review without adding it to the product's collection. */
    Review insertReview(Product product, int stars) {
        Review review = new Review();
        review.product = product;
        review.stars = stars;
        shop.entities.persist(review);
        return review;
    }

    /** Changes and saves an entity in one locked call. */
    void saveLocked(Object entity, Runnable... changes) {
        locked(() -> Stream.of(changes).forEach(Runnable::run), () -> save(entity));
    }

    void rolledBack(Runnable... steps) {
        assertThatThrownBy(() -> locked(() -> {
                    Stream.of(steps).forEach(Runnable::run);
                    flush();
                    throw new ArithmeticException();
                }))
                .isInstanceOf(ArithmeticException.class);
    }

    /** Merges in the current transaction, or in its own, as a repository does. */
    void save(Object entity) {
        shop.service.inTransaction(() -> shop.entities.merge(entity));
    }

    void delete(Object entity) {
        shop.entities.remove(shop.entities.merge(entity));
    }

    void flush() {
        shop.entities.flush();
    }

    /** Describes the committed state of the rows. */
    String stored() {
        StringBuilder text = new StringBuilder();
        shop.service.inTransaction(() ->
                text.append(Objects.toString(product(), "gone") + " " + account() + " " + ticket() + " " + voucher()));
        return text.toString().strip().replaceAll(" +", " ");
    }
}
