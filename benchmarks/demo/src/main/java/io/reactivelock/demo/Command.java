package io.reactivelock.demo;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A command from the parent to a worker. Replies carry the command's id. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "command")
@JsonSubTypes({
    @JsonSubTypes.Type(value = Command.Open.class, name = "open"),
    @JsonSubTypes.Type(value = Command.Sell.class, name = "sell"),
    @JsonSubTypes.Type(value = Command.Resume.class, name = "resume"),
    @JsonSubTypes.Type(value = Command.Close.class, name = "close")
})
sealed interface Command {
    long id();

    /**
     * A command to prepare for selling in one mode.
     *
     * @param mode the mode
     * @param locks URI of the lock server, or null if the locks are in the stock database
     * @param database R2DBC URL of the stock database
     * @param schema the demo's schema in that database
     * @param run the prefix of this run's keys in Redis
     * @param lease the lease time
     */
    record Open(
            long id, DemoMode mode, @Nullable String locks, String database, String schema, String run, Duration lease)
            implements Command {}

    /**
     * A command to sell one item to a list of buyers.
     *
     * @param item the item
     * @param buyers the buyers' numbers
     * @param stops whether the worker pauses during the first sale
     */
    record Sell(long id, int item, List<Integer> buyers, boolean stops) implements Command {}

    /** A command that ends the worker's pause. */
    record Resume(long id) implements Command {}

    /** A command to close the session and report its counters. */
    record Close(long id) implements Command {}
}
