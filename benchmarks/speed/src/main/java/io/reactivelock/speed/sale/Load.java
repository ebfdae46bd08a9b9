package io.reactivelock.speed.sale;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** The buyers of a shop. Each buyer starts its next sale when the previous one has ended. */
enum Load {
    LONE("1 in flight"),
    FOUR_ITEMS("4 items"),
    ITEMS("16 items"),
    HOT("16 on one item"),
    /** Like {@link #HOT}, but in four clients, as in four instances. One client would pass the lock on locally. */
    HOT_CLIENTS("4 clients on one item"),

    /** Like {@link #ITEMS}, but each sale locks a new name, as an application does that locks order IDs. */
    NEW_NAMES("new names"),

    /** One buyer takes the items in turn. Counts use this load, because no batch then depends on the timing. */
    IN_TURN("16 items in turn"),

    /** Like {@link #IN_TURN}, but each sale locks a new name. */
    NEW_NAMES_IN_TURN("new names in turn");

    /** The loads whose rates are measured. */
    static final List<Load> TIMED = List.of(LONE, FOUR_ITEMS, ITEMS, HOT, HOT_CLIENTS, NEW_NAMES);

    /** The loads that also have a {@code Metric}. */
    static final List<Load> WITH_METRICS = List.of(LONE, ITEMS, HOT, NEW_NAMES);

    private final String title;

    Load(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** Returns the number of checkouts among which the buyers are divided. */
    int clients() {
        return this == HOT_CLIENTS ? 4 : 1;
    }

    /** Returns the buyers, each of which supplies the order of its next sale. */
    List<Supplier<Order>> buyers(Items items) {
        List<Integer> ids = items.ids();
        AtomicInteger sales = new AtomicInteger();
        IntSupplier nextItem = () -> ids.get(sales.getAndIncrement() % ids.size());
        return switch (this) {
            case LONE -> List.of(buyerOf(ids.get(0)));
            case ITEMS -> ids.stream().map(Load::buyerOf).toList();
            case FOUR_ITEMS -> ids.stream().limit(4).map(Load::buyerOf).toList();
            case HOT, HOT_CLIENTS -> Collections.nCopies(ids.size(), buyerOf(ids.get(0)));
            case NEW_NAMES ->
                ids.stream()
                        .<Supplier<Order>>map(item -> () -> items.withNewName(item))
                        .toList();
            case IN_TURN -> List.<Supplier<Order>>of(() -> Order.of(nextItem.getAsInt()));
            case NEW_NAMES_IN_TURN -> List.<Supplier<Order>>of(() -> items.withNewName(nextItem.getAsInt()));
        };
    }

    private static Supplier<Order> buyerOf(int item) {
        return () -> Order.of(item);
    }
}
