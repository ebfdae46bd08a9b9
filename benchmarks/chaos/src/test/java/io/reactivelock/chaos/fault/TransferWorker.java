package io.reactivelock.chaos.fault;

import static io.reactivelock.Waiting.PATIENCE;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * A process of {@link TransfersTest}. It moves money between random accounts, and writes balances that it has computed
 * itself, so two holders of one lock lose an update. Each transfer is retried until it has committed once.
 */
final class TransferWorker {
    static final int ACCOUNTS = 10;
    static final Duration LEASE_TIME = Duration.ofSeconds(2);

    /** Redis forgets one lock of each such transfer, between its reads and its writes. */
    private static final int TAKEOVER_INTERVAL = 25;

    private final LockClient locks;
    private final RedisReactiveCommands<String, String> redis;
    private final R2dbcFencingGuard guard;
    private final Once once;
    private final boolean isFenced;

    private TransferWorker(String redisUri, String database, boolean isFenced) {
        ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(database))
                .build());
        FencingGuardOptions options = FencingGuardOptions.defaults().idleInTransactionTimeout(LEASE_TIME);
        this.locks = LockClient.create(RedisLockBackend.create(redisUri));
        this.redis = RedisClient.create(redisUri).connect().commands(RedisReactiveCommands.factory());
        this.guard = R2dbcFencingGuard.create(pool, options);
        this.once = Once.create(pool, "transfer", options);
        this.isFenced = isFenced;
    }

    /** Takes the Redis URI, the R2DBC URL, whether to fence, the first transfer's ID and the number of transfers. */
    public static void main(String[] args) {
        int status = 1;
        try {
            TransferWorker worker = new TransferWorker(args[0], args[1], Boolean.parseBoolean(args[2]));
            Flux.range(Integer.parseInt(args[3]), Integer.parseInt(args[4]))
                    .flatMap(worker::transfer, 2)
                    .blockLast();
            status = 0;
        } catch (RuntimeException e) {
            System.getLogger("transfers").log(System.Logger.Level.ERROR, "A transfer has failed", e);
        } finally {
            System.exit(status);
        }
    }

    private Mono<Void> transfer(int id) {
        Random random = new Random(id * 1_000_003L);
        int from = random.nextInt(ACCOUNTS);
        int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
        long amount = 1L + random.nextInt(1_000);
        AtomicBoolean forgets = new AtomicBoolean(id % TAKEOVER_INTERVAL == 0);
        Mono<?> takeover = Mono.defer(() -> forgets.getAndSet(false)
                ? redis.del("lock:{account:" + from + "}").delayElement(Duration.ofMillis(50))
                : Mono.<Long>empty());
        // The rows are written in ID order, so that the control cannot deadlock on them.
        int low = Math.min(from, to);
        int high = Math.max(from, to);
        long toLow = low == from ? -amount : amount;
        Function<Connection, Mono<Void>> move =
                tx -> query(tx, "SELECT balance FROM account WHERE id IN (%d, %d) ORDER BY id".formatted(low, high))
                        .collectList()
                        .delayUntil(read -> takeover)
                        .flatMapMany(read -> query(
                                tx,
                                ("UPDATE account SET balance = %d WHERE id = %d; UPDATE account SET balance = %d WHERE id = %d;"
                                                + " INSERT INTO entry VALUES (%d, %d), (%d, %d)")
                                        .formatted(
                                                read.get(0) + toLow,
                                                low,
                                                read.get(1) - toLow,
                                                high,
                                                from,
                                                -amount,
                                                to,
                                                amount)))
                        .then();
        String operation = String.valueOf(id);
        Mono<Void> call = isFenced
                ? guard.lockAllAndWrite(locks, List.of(request(from), request(to)), tx -> once.run(tx, operation, move))
                : locks.withLock(
                        request(low), first -> locks.withLock(request(high), second -> once.run(operation, move)));
        return call.retryWhen(Retry.max(100).filter(error -> !isDeadlock(error)));
    }

    private static boolean isDeadlock(Throwable error) {
        return error instanceof LockTimeoutException || error.toString().contains("deadlock");
    }

    private static LockRequest request(int account) {
        return LockRequest.of("account:" + account).leaseTime(LEASE_TIME).waitTime(PATIENCE);
    }

    static Flux<Long> query(Connection connection, String sql) {
        return Flux.defer(() -> connection.createStatement(sql).execute())
                .concatMap(result -> result.map(row -> Objects.requireNonNull(row.get(0, Long.class))));
    }
}
