package io.reactivelock.speed.sale;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The subjects of a sale. The form with Redisson is the baseline of the other forms on its stack. */
public enum SaleForm {
    REACTOR_REDISSON(Stack.REACTOR, "Reactor, Redisson", ReactorCheckout::redisson),
    REACTOR_REDISSON_FENCED(Stack.REACTOR, "Reactor, Redisson and a fence by hand", ReactorCheckout::redissonFenced),
    REACTOR(Stack.REACTOR, "Reactor, lockAndWrite", ReactorCheckout::lockAndWrite),
    TWO_CALLS(Stack.REACTOR, "Reactor, withLock and write", ReactorCheckout::twoCalls),
    UNFENCED(Stack.REACTOR, "Reactor, no guard", ReactorCheckout::unfenced),
    SAME_DATABASE(Stack.REACTOR, "Reactor, locks in PostgreSQL", ReactorCheckout::sameDatabase),
    TRANSFER_REDISSON(Stack.TRANSFER, "Two locks, Redisson", ReactorCheckout::redissonTwice),
    TRANSFER_REDISSON_FENCED(
            Stack.TRANSFER, "Two locks, Redisson and fences by hand", ReactorCheckout::redissonFencedTwice),
    TRANSFER(Stack.TRANSFER, "Two locks, lockAllAndWrite", ReactorCheckout::lockAllAndWrite),

    VERTX_REDISSON(Stack.VERTX, "Vert.x, Redisson", VertxCheckout::redisson),
    VERTX(Stack.VERTX, "Vert.x, lockAndWrite", VertxCheckout::lockAndWrite),
    MUTINY(Stack.VERTX, "Mutiny, lockAndWrite", VertxCheckout::mutiny),
    SPRING_REDISSON(Stack.SPRING, "Spring, Redisson", SpringCheckouts::redisson),
    SPRING(Stack.SPRING, "Spring, @Locked", SpringCheckouts::locked),
    ENFORCED(Stack.SPRING, "Spring, enforced table", SpringCheckouts::enforced),
    JPA_REDISSON(Stack.JPA, "JPA, Redisson", JpaCheckout::redisson),
    JPA(Stack.JPA, "JPA, fenced DataSource", JpaCheckout::fenced),
    JPA_SAME_DATABASE(Stack.JPA, "JPA, locks in PostgreSQL", JpaCheckout::sameDatabase),
    NO_LOCK(Stack.JDBC, "JDBC, no lock", JdbcCheckouts::noLock),
    JDBC_REDISSON(Stack.JDBC, "JDBC, Redisson", JdbcCheckouts::redisson),
    OWN_FENCE(Stack.JDBC, "JDBC, Redisson and a fence by hand", JdbcCheckouts::ownFence),
    JDBC(Stack.JDBC, "JDBC, locks in Redis", JdbcCheckouts::fenced),
    SPRING_INTEGRATION(Stack.JDBC, "JDBC, Spring Integration", JdbcCheckouts::springIntegration),
    STARTER(Stack.JDBC, "JDBC, the starter's default", JdbcCheckouts::starter),
    SHEDLOCK(Stack.JDBC, "JDBC, ShedLock", JdbcCheckouts::shedLock);

    private enum Stack {
        REACTOR,
        /** Reactor, with two locks for each sale, as a transfer needs. */
        TRANSFER,
        VERTX,
        SPRING,
        JPA,
        JDBC
    }

    private final Stack stack;
    private final String title;

    @SuppressWarnings("ImmutableEnumChecker") // references to static methods
    private final Function<Servers, Checkout> open;

    SaleForm(Stack stack, String title, Function<Servers, Checkout> open) {
        this.stack = stack;
        this.title = title;
        this.open = open;
    }

    /** Returns the column title in the report. */
    public String title() {
        return title;
    }

    /** Returns Redisson with an unfenced transaction on the same stack. */
    SaleForm baseline() {
        return switch (stack) {
            case REACTOR -> REACTOR_REDISSON;
            case TRANSFER -> TRANSFER_REDISSON;
            case VERTX -> VERTX_REDISSON;
            case SPRING -> SPRING_REDISSON;
            case JPA -> JPA_REDISSON;
            case JDBC -> JDBC_REDISSON;
        };
    }

    /**
     * Tells whether the form can run a load. Buyers of one item need a lock for which they can wait, and the enforced
     * table accepts only the lock that is named after the row.
     */
    boolean bears(Load load) {
        return switch (load) {
            case HOT, HOT_CLIENTS -> this != NO_LOCK && this != SHEDLOCK;
            case NEW_NAMES, NEW_NAMES_IN_TURN -> this != ENFORCED;
            case LONE, FOUR_ITEMS, ITEMS, IN_TURN -> true;
        };
    }

    /** Returns our blocking setups and their rivals. Each setup follows its closest rival. */
    static List<SaleForm> onPlainJdbc() {
        return Stream.of(values()).filter(form -> form.stack == Stack.JDBC).toList();
    }

    /** Returns the forms that show each driver and API. */
    static List<SaleForm> onDrivers() {
        return Stream.of(values()).filter(form -> form.stack != Stack.JDBC).toList();
    }

    /** Returns the forms and their baselines, in the order of the report. */
    static List<SaleForm> withBaselines(List<SaleForm> forms) {
        return forms.stream()
                .flatMap(form -> Stream.of(form.baseline(), form))
                .distinct()
                .sorted()
                .toList();
    }

    ItemTable table() {
        return this == ENFORCED ? ItemTable.ENFORCED : ItemTable.PLAIN;
    }

    Checkout open(Servers servers) {
        return open.apply(servers);
    }
}
