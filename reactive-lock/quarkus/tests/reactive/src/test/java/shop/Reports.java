package shop;

import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.quarkus.scheduler.Scheduled;
import io.quarkus.scheduler.SuccessfulExecution;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import java.util.concurrent.CompletableFuture;

/** A job that the scheduler triggers at startup. Its period outlasts any test. */
@Singleton
class Reports {
    final CompletableFuture<Void> triggered = new CompletableFuture<>();

    @Scheduled(every = "P365D")
    @Locked(value = "job:report", oncePerPeriod = true)
    @WithTransaction
    Uni<Void> report() {
        return Receipt.of("report").persist().replaceWithVoid();
    }

    void onSuccess(@Observes SuccessfulExecution event) {
        triggered.complete(null);
    }
}
