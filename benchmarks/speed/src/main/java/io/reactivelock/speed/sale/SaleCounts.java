package io.reactivelock.speed.sale;

import java.time.Duration;
import java.util.Objects;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The costs of one sale that other load does not change, with one sale in flight.
 *
 * @param postgresRoundTrips the round trips to PostgreSQL
 * @param redisRoundTrips the round trips to Redis
 * @param walSyncs the commits that wait for the disk
 */
record SaleCounts(int postgresRoundTrips, int redisRoundTrips, double walSyncs) {
    static final String OTHER_SESSIONS =
            "FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";

    private static final int SALES = 200;
    private static final int TRIES = 5;

    /** The JDBC driver prepares a statement at its fifth use. */
    private static final int WARM_UP = 6;

    private static final String WAL_SYNCS =
            "SELECT sum(fsyncs) FROM pg_stat_io WHERE object = 'wal' AND context = 'normal'"
                    + " AND backend_type = 'client backend'";

    /** Counts on a PostgreSQL 18 that has {@code fsync} on and no other client. */
    static SaleCounts of(SaleForm form, Servers servers) {
        double walSyncs = walSyncsPerSale(form, servers);
        int postgres = Integer.MAX_VALUE;
        int redis = Integer.MAX_VALUE;
        try (Network network = Network.to(servers, RoundTrips.DELAY);
                Shop shop = new Shop(form, network.servers(), new Items(servers))) {
            shop.sellInSequence(WARM_UP);
            for (int i = 0; i < TRIES; i++) {
                try (RoundTrips toPostgres = new RoundTrips(network.postgres());
                        RoundTrips toRedis = new RoundTrips(network.redis())) {
                    shop.sellInSequence(1);
                    Mono.delay(RoundTrips.DELAY).block(); // also counts a request that the caller does not wait for
                    postgres = Math.min(postgres, toPostgres.count());
                    redis = Math.min(redis, toRedis.count());
                }
            }
        }
        return new SaleCounts(postgres, redis, walSyncs);
    }

    /** Rounds to a tenth, because the server's WAL writer sometimes syncs a commit before its session does. */
    private static double walSyncsPerSale(SaleForm form, Servers servers) {
        Items items = new Items(servers);
        long before = walSyncs(servers);
        try (Shop shop = new Shop(form, servers, items)) {
            shop.sellInSequence(SALES);
        }
        return Math.round(10.0 * (walSyncs(servers) - before) / SALES) / 10.0;
    }

    /** Waits for the end of all other sessions, because a session reports its statistics late. */
    private static long walSyncs(Servers servers) {
        Mono.fromSupplier(() -> number(servers, "SELECT count(*) " + OTHER_SESSIONS))
                .subscribeOn(Schedulers.boundedElastic())
                .filter(sessions -> sessions == 0)
                .repeatWhenEmpty(busy -> busy.delayElements(Duration.ofMillis(20)))
                .block(Duration.ofMinutes(2));
        return number(servers, WAL_SYNCS);
    }

    private static long number(Servers servers, String query) {
        return Objects.requireNonNull(servers.jdbc().queryForObject(query, Long.class));
    }
}
