package io.reactivelock.generated.programs;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import reactor.core.publisher.Mono;

/** An application on one client library, with the smallest possible pool. A further library needs only this. */
interface Target extends AutoCloseable {
    interface Factory {
        /** Creates an application. The slot is a row for the entry points that lock one. */
        Target create(Database database, LockClient locks, int slot);
    }

    Mono<Void> createSchema();

    Map<String, EntryPoint> entryPoints();

    /** Returns the control: a checked transaction that gives the driver's own connection to the work. */
    EntryPoint withoutHandle();

    /** Waits until the pool's connection is free and has answered all earlier requests. */
    Mono<Void> drain();

    List<Style> styles();

    List<Form> forms();

    /** Tells whether programs of an entry point may have a shape. A usurper would wait in vain for a locked fence. */
    default boolean allows(String entryPoint, Shape shape) {
        return shape != Shape.SILENT_TAKEOVER;
    }

    /** Returns the faults that the library rules out for an entry point. */
    default Set<Fault> excludes(String entryPoint) {
        return EnumSet.allOf(Fault.class);
    }

    /** Tells whether a caller can cancel. Otherwise it gives up by failing its work. */
    boolean canCancel();

    @Override
    void close();
}
