import io.r2dbc.spi.*;
import io.reactivelock.*;
import io.reactivelock.fencing.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.smallrye.mutiny.Multi;
import io.vertx.core.Vertx;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.Tuple;
import io.vertx.pgclient.PgBuilder;
import java.time.Duration;
import reactor.core.publisher.*;

/** Runs the README's examples for Reactor, and the calls that this release added to the adapters. */
public class Readme {
    record Receipt(int order) {}

    public static void main(String[] arguments) {
        String database = "postgresql://postgres:secret@localhost/postgres";
        ConnectionFactory connectionFactory = ConnectionFactories.get("r2dbc:" + database);
        Vertx vertx = Vertx.vertx();
        var pool = PgBuilder.pool().connectingTo(database).using(vertx).build();
        pool.query("CREATE TABLE stock AS SELECT 42 AS item, 10 AS units").execute().await();
        int order = 42;
        // include README.md:49
        // include README.md:67
        locks.connect().block();
        System.out.println(receipt.block()); // prints Receipt[order=42]
        System.out.println("sold " + sold.block()); // prints sold 1

        LockRequest request = LockRequest.of("item:42").waitTime(Duration.ofMinutes(2));
        MutinyLockClient mutinyLocks = MutinyLockClient.create(RedisLockBackend.create("redis://localhost"), LockClientOptions.defaults());
        Multi<Integer> tried = mutinyLocks.tryWithLockMany(request.name("free"), lease -> Multi.createFrom().items(1, 2));
        System.out.println("tried " + tried.collect().asList().await().indefinitely()); // prints tried [1, 2]

        VertxFencingGuard vertxGuard = VertxFencingGuard.create(pool);
        VertxLockClient vertxLocks = VertxLockClient.create(vertx, RedisLockBackend.create("redis://localhost"));
        var rows = vertxGuard.withLock(vertxLocks, request, lease -> vertxGuard.write(lease, tx -> tx.query(sql + " RETURNING units").execute()));
        System.out.println("left " + rows.await().iterator().next().getInteger(0)); // prints left 8

        Exception lostReply = new RuntimeException(new FencingGuardException(FencingGuardException.Kind.UNKNOWN, "no reply", null));
        System.out.println("unknown " + FencingException.hasUnknownOutcome(lostReply)); // prints unknown true
        System.exit(0);
    }

    /** Is only compiled, because the Mutiny bindings on this class path need Vert.x 4. */
    static Multi<Long> update(Pool pool, MutinyLockClient mutinyLocks, LockRequest request) {
        MutinyFencingGuard mutinyGuard = MutinyFencingGuard.create(pool);
        return mutinyGuard.withLockMany(mutinyLocks, request, lease -> pool
                .withTransaction(tx -> mutinyGuard.check(tx, lease))
                .chain(() -> mutinyGuard.update(lease, "UPDATE stock SET units = units - $1", Tuple.of(2)))
                .toMulti());
    }

    static Mono<Receipt> pay(int order) {
        return Mono.just(new Receipt(order));
    }
}
