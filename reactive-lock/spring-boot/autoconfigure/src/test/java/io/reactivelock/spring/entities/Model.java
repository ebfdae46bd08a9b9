package io.reactivelock.spring.entities;

import jakarta.persistence.Basic;
import jakarta.persistence.CascadeType;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.Lob;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MapKeyColumn;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.Version;
import java.io.Serializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hibernate.annotations.Any;
import org.hibernate.annotations.AnyDiscriminatorValue;
import org.hibernate.annotations.AnyKeyJavaClass;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.annotations.OnDelete;
import org.hibernate.annotations.OnDeleteAction;
import org.hibernate.type.SqlTypes;
import org.jspecify.annotations.Nullable;

/** The entities of the flows. They have accessors, because proxies and bytecode enhancement need them. */
@SuppressWarnings("serial") // the collections are serialisable at run time
final class Model {
    static final List<Class<?>> ENTITIES = List.of(
            Product.class,
            Review.class,
            Shelf.class,
            Account.class,
            Ticket.class,
            SeatTicket.class,
            Parcel.class,
            Voucher.class,
            Gift.class,
            Wallet.class,
            Invoice.class,
            Permit.class,
            Total.class);

    private Model() {}

    @Entity(name = "product")
    static class Product implements Serializable {
        private static final long serialVersionUID = 1;

        @Id
        String id = "";

        int sold;

        @Nullable
        String note;

        /** Triggers set it when the seventh unit is sold, for a review with ten stars, and for the tag "top". */
        @Nullable
        String grade;

        @Basic(fetch = FetchType.LAZY)
        @Nullable
        String manual;

        @Nullable
        Instant checked;

        @Nullable
        BigDecimal price;

        @Embedded
        Size size = new Size();

        @ManyToOne(fetch = FetchType.LAZY, cascade = CascadeType.MERGE)
        Shelf shelf = new Shelf();

        @ManyToOne(fetch = FetchType.LAZY)
        @OnDelete(action = OnDeleteAction.SET_NULL)
        @Nullable
        Shelf spare;

        @ElementCollection
        @CollectionTable(name = "tag", joinColumns = @JoinColumn(name = "id"))
        Set<String> tags = new HashSet<>();

        @ElementCollection
        @CollectionTable(name = "label", joinColumns = @JoinColumn(name = "id"))
        List<String> labels = new ArrayList<>();

        @ElementCollection
        @CollectionTable(name = "step", joinColumns = @JoinColumn(name = "id"))
        @OrderColumn(name = "place")
        List<String> steps = new ArrayList<>();

        @ElementCollection
        @CollectionTable(name = "stock", joinColumns = @JoinColumn(name = "id"))
        @MapKeyColumn(name = "store")
        Map<String, Integer> units = new HashMap<>();

        @OneToMany(mappedBy = "product", cascade = CascadeType.ALL, orphanRemoval = true)
        List<Review> reviews = new ArrayList<>();

        void sell() {
            sold++;
        }

        void setSold(int count) {
            sold = count;
        }

        void setNote(String text) {
            note = text;
        }

        void setGrade(String text) {
            grade = text;
        }

        @Nullable
        String manual() {
            return manual;
        }

        void setSpare(Shelf other) {
            spare = other;
        }

        void setTags(Set<String> others) {
            tags = others;
        }

        /** Sets values that the columns round. */
        void reprice() {
            checked = Instant.ofEpochSecond(1_700_000_000, 123_456_700 + sold * 5000L);
            price = new BigDecimal(sold + ".005");
        }

        Review review(int stars) {
            Review review = new Review();
            review.product = this;
            review.stars = stars;
            reviews.add(review);
            return review;
        }

        @Override
        public String toString() {
            return describe(
                    "sold",
                    sold,
                    "note",
                    note,
                    "grade",
                    grade,
                    "manual",
                    manual,
                    "width",
                    size.width,
                    "height",
                    size.height,
                    "shelf",
                    shelf.load(0),
                    "tags",
                    sorted(tags),
                    "labels",
                    sorted(labels),
                    "steps",
                    String.join("", steps),
                    "units",
                    sorted(Map.copyOf(units).entrySet()),
                    "reviews",
                    sorted(reviews));
        }
    }

    @Embeddable
    static class Size implements Serializable {
        private static final long serialVersionUID = 1;

        int width;
        int height;

        void widen() {
            width++;
        }
    }

    @Entity(name = "review")
    static class Review implements Serializable {
        private static final long serialVersionUID = 1;

        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        @Nullable
        Long id;

        @ManyToOne(fetch = FetchType.LAZY, cascade = CascadeType.MERGE)
        @Nullable
        Product product;

        int stars;

        @Column(precision = 3, scale = 1)
        @Nullable
        BigDecimal weight;

        void setWeight(String decimal) {
            weight = new BigDecimal(decimal);
        }

        void rate(int count) {
            stars = count;
        }

        @Override
        public String toString() {
            return String.valueOf(stars);
        }
    }

    @Entity(name = "shelf")
    static class Shelf implements Serializable {
        private static final long serialVersionUID = 1;

        @Id
        String id = "";

        int weight;

        @OneToMany(mappedBy = "shelf", cascade = CascadeType.MERGE)
        Set<Product> products = new HashSet<>();

        public int load(int more) {
            weight += more;
            return weight;
        }

        public int count() {
            return products.size();
        }
    }

    @Entity(name = "account")
    static class Account {
        @Id
        String id = "";

        @Version
        long version;

        int balance;

        @Nullable
        String memo;

        @ElementCollection
        Set<String> owners = new HashSet<>();

        void setBalance(int amount) {
            balance = amount;
        }

        void deposit() {
            balance++;
        }

        void setMemo(String text) {
            memo = text;
        }

        @Override
        public String toString() {
            return describe("balance", balance, "memo", memo);
        }
    }

    @Entity(name = "ticket")
    @Inheritance(strategy = InheritanceType.JOINED)
    static class Ticket {
        @Id
        String id = "";

        int scans;

        public void scan() {
            scans++;
        }
    }

    @Entity(name = "seat_ticket")
    static class SeatTicket extends Ticket {
        int seat;

        void move() {
            seat++;
        }

        @Override
        public String toString() {
            return describe("scans", scans, "seat", seat);
        }
    }

    @Entity(name = "parcel")
    static class Parcel {
        @Id
        String id = "";

        @JdbcTypeCode(SqlTypes.JSON)
        String content = "{\"weight\":1,\"to\":\"Rome\"}";
    }

    /** Maps a view, which may select a tenant, so its row is never copied before the method. */
    @Entity(name = "voucher")
    static class Voucher {
        @Id
        String id = "";

        int used;

        public int use() {
            return ++used;
        }

        public int used() {
            return used;
        }

        @Override
        public String toString() {
            return describe("used", used);
        }
    }

    @Entity(name = "gift")
    static class Gift {
        @Id
        String id = "";

        int opened;

        @Lob
        @Column(length = 1000)
        @Nullable
        String card;

        @ManyToOne(fetch = FetchType.LAZY)
        Voucher voucher = new Voucher();

        @Any(fetch = FetchType.LAZY)
        @AnyKeyJavaClass(String.class)
        @AnyDiscriminatorValue(discriminator = "shelf", entity = Shelf.class)
        @AnyDiscriminatorValue(discriminator = "account", entity = Account.class)
        @Column(name = "kind")
        @JoinColumn(name = "receiver")
        @Nullable
        Object receiver;

        void open() {
            opened++;
        }

        void setCard(String text) {
            card = text;
        }
    }

    /** On PostgreSQL, the schema of the tenant "acme" has a second table of this name. */
    @Entity(name = "wallet")
    static class Wallet {
        @Id
        String id = "";

        int cents;

        @ElementCollection
        @CollectionTable(name = "card", joinColumns = @JoinColumn(name = "id"))
        Set<String> cards = new HashSet<>();

        int countCards() {
            return cards.size();
        }

        void deposit() {
            cents++;
        }
    }

    /** On PostgreSQL, only the schema of the tenant "acme" has its table, which has row security. */
    @Entity(name = "invoice")
    static class Invoice {
        @Id
        String id = "";

        int paid;
    }

    /** On PostgreSQL, its table has row security. */
    @Entity(name = "permit")
    static class Permit {
        @Id
        String id = "";

        int uses;
    }

    /** The result of a native query. It has no table. */
    @Entity(name = "total")
    static class Total {
        @Id
        String id = "";

        int sold;
    }

    static String sorted(Collection<?> elements) {
        return elements.stream().map(String::valueOf).sorted().collect(Collectors.joining());
    }

    /** Joins pairs of names and values, without those that are null, zero or empty. */
    static String describe(@Nullable Object... pairs) {
        return IntStream.range(0, pairs.length / 2)
                .filter(i -> !Set.of("null", "0", "").contains(String.valueOf(pairs[2 * i + 1])))
                .mapToObj(i -> pairs[2 * i] + ":" + pairs[2 * i + 1])
                .collect(Collectors.joining(" "));
    }
}
