package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.testservers.PostgresServer;
import java.util.Set;

/** The question that takes the {@link SaleCounts} of each form. It needs no idle machine. */
public final class SaleCountsQuestion implements Question {
    @Override
    public String name() {
        return "sale-counts";
    }

    @Override
    public String title() {
        return "Round trips and commits of a sale";
    }

    @Override
    public Set<Key> keys() {
        return Set.of(Key.SALE_POSTGRES_ROUND_TRIPS, Key.SALE_REDIS_ROUND_TRIPS, Key.SALE_WAL_SYNCS);
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        try (PostgresServer postgres = Items.startServer()) {
            Servers servers = new Servers(postgres.r2dbcUrl(), bench.redis());
            Items.createSchema(servers);
            QuestionResult.Builder answer = new QuestionResult.Builder(this);
            for (SaleForm form : SaleForm.values()) {
                bench.progress().accept("SaleCounts-" + form);
                SaleCounts counts = SaleCounts.of(form, servers);
                answer.figure("round trips to PostgreSQL", "per sale", form.title(), counts.postgresRoundTrips())
                        .figure("round trips to Redis", "per sale", form.title(), counts.redisRoundTrips())
                        .figure("commits that wait for the disk", "per sale", form.title(), counts.walSyncs());
                if (form == SaleForm.REACTOR) {
                    answer.value(Key.SALE_POSTGRES_ROUND_TRIPS, counts.postgresRoundTrips())
                            .value(Key.SALE_REDIS_ROUND_TRIPS, counts.redisRoundTrips())
                            .value(Key.SALE_WAL_SYNCS, counts.walSyncs());
                }
            }
            return answer.note("The server is " + postgres.description() + ", with `fsync=on`.")
                    .build();
        }
    }
}
