package io.reactivelock.demo;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/** A message from a worker to the parent. It carries the id of its command. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(value = Event.Done.class, name = "done"),
    @JsonSubTypes.Type(value = Event.Sold.class, name = "sold"),
    @JsonSubTypes.Type(value = Event.Stopping.class, name = "stopping"),
    @JsonSubTypes.Type(value = Event.LateWrite.class, name = "late-write"),
    @JsonSubTypes.Type(value = Event.Closed.class, name = "closed"),
    @JsonSubTypes.Type(value = Event.Failed.class, name = "failed")
})
sealed interface Event {
    long id();

    /** The reply to a finished command. */
    record Done(long id) implements Event {}

    /**
     * The acknowledgement of a sale.
     *
     * @param buyer the buyer's number
     */
    record Sold(long id, int buyer) implements Event {}

    /** A notice that the worker is about to pause itself. */
    record Stopping(long id) implements Event {}

    /**
     * The result of the write that the worker sent after its pause.
     *
     * @param outcome the end of the sentence "the late write ..."
     */
    record LateWrite(long id, String outcome) implements Event {}

    /**
     * The reply to {@link Command.Close}.
     *
     * @param tally the worker's counters for this mode
     */
    record Closed(long id, DemoTally tally) implements Event {}

    /**
     * A failure that ends the worker's session.
     *
     * @param sentence the message for the user
     */
    record Failed(long id, String sentence) implements Event {}
}
