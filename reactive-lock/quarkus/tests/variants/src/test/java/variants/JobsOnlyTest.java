package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quarkus.scheduler.Scheduled;
import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class JobsOnlyTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql", "scheduler");

    @Singleton
    static class Reports {
        final List<String> runs = new CopyOnWriteArrayList<>();

        @Scheduled(every = "P365D")
        @Locked(value = "job:blocking", oncePerPeriod = true, fenced = false)
        void blocking() {
            runs.add("blocking");
        }

        /** Startup accepts it, because the minimum hold keeps the other instances from repeating it. */
        @Scheduled(cron = "0 0 3 1 1 ? 2099")
        @Locked(value = "job:held", holdAtLeast = "10s", fenced = false)
        void held() {
            runs.add("held");
        }

        @Scheduled(every = "P365D")
        @Locked(value = "job:reactive", oncePerPeriod = true, fenced = false)
        Uni<Void> reactive() {
            return Uni.createFrom().voidItem().invoke(() -> runs.add("reactive"));
        }
    }

    @Inject
    Reports reports;

    @Inject
    DataSource pool;

    @Test
    void jobsNeedNeitherRedisNorTheSchemaOfTheGuard() throws SQLException {
        await().atMost(Applications.PATIENCE).until(() -> reports.runs.size() >= 2);

        reports.blocking();
        reports.reactive().await().atMost(Applications.PATIENCE);

        assertThat(reports.runs).containsExactlyInAnyOrder("blocking", "reactive");
        assertThat(Applications.query(pool, "SELECT to_regclass('fencing_guard')")).isNull();
    }
}
