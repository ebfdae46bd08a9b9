package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.await;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import reactor.core.publisher.Mono;

/** The application for the first release, which has locks in Redis and an older guard class for PostgreSQL. */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) {
        try {
            String address = arguments[2];
            if (address.startsWith("r2dbc:")) {
                writeFences(ConnectionFactories.get(address));
            } else if (arguments[0].equals("record")) {
                Scenario.writeLocks(RedisLockBackend.create(address), Scenario.DAY);
            } else {
                Counting.run(RedisLockBackend.create(address), token -> {});
            }
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void writeFences(ConnectionFactory database) {
        FencingGuard guard = FencingGuard.create(database);
        await(guard.createSchema());
        await(guard.enforce("stock", "name"));
        await(guard.advance(Scenario.RESOURCE, Scenario.FENCE));
        await(guard.advance(Scenario.DELETED, Scenario.FLOOR));
        await(guard.update(
                Scenario.RESOURCE,
                Scenario.FENCE,
                "DELETE FROM fencing_guard WHERE resource = $1",
                statement -> statement.bind(0, Scenario.DELETED)));
        for (String operation : Scenario.OPERATIONS) {
            await(guard.writeOnce(Scenario.RESOURCE, Scenario.FENCE, operation, connection -> Mono.just("done")));
        }
        Scenario.report("fences");
    }
}
