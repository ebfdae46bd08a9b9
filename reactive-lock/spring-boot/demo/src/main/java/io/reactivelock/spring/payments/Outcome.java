package io.reactivelock.spring.payments;

import io.reactivelock.spring.payments.PaymentClient.Content;
import java.util.List;
import java.util.Set;

/** The result of a load: the client's view beside the database's. */
record Outcome(List<Order> orders, long conflicts, long unavailable, long connectionFailures, long replays) {
    /** The final responses for an order, and the ids of its charges. */
    record Order(List<Content> responses, List<Long> charges) {
        boolean hasEqualResponses() {
            return Set.copyOf(responses).size() == 1;
        }

        boolean isExact() {
            return charges.size() == 1
                    && hasEqualResponses()
                    && responses.get(0).confirms(charges.get(0));
        }
    }

    long requests() {
        return orders.stream().mapToLong(order -> order.responses().size()).sum();
    }

    long charges() {
        return orders.stream().mapToLong(order -> order.charges().size()).sum();
    }

    long chargedOnce() {
        return orders.stream().filter(order -> order.charges().size() == 1).count();
    }

    long chargedRepeatedly() {
        return orders.stream().filter(order -> order.charges().size() > 1).count();
    }

    long withEqualResponses() {
        return orders.stream().filter(Order::hasEqualResponses).count();
    }

    /** Returns whether each order has one charge, which all its responses confirm in the same words. */
    boolean isExact() {
        return orders.stream().allMatch(Order::isExact);
    }
}
