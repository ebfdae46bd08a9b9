package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.List;

/** A user of one store. Each implementation has a constructor that takes the store's address. */
public interface Application extends AutoCloseable {
    LockBackend backend();

    /** Creates or upgrades the schema. Most stores have none. */
    default void createSchema() {}

    /** Returns a lease time that outlasts a test, if the store allows one. */
    default Duration leaseTime() {
        Duration longest = backend().leaseTimes().longest();
        return longest.compareTo(Scenario.DAY) < 0 ? longest : Scenario.DAY;
    }

    @Override
    default void close() {
        await(backend().close());
    }

    static <A extends Application> A open(Class<A> type, List<String> address) throws ReflectiveOperationException {
        return type.getConstructor(List.class).newInstance(address);
    }
}
