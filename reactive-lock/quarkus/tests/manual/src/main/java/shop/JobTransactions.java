package shop;

import io.quarkus.vertx.VertxContextSupport;
import io.reactivelock.Lease;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.smallrye.mutiny.Uni;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

@Singleton
class JobTransactions {
    @Inject
    MutinyFencingGuard guard;

    @Inject
    FencedSessions sessions;

    Mono<Void> write(Lease lease, Supplier<Uni<?>> work) {
        Uni<?> write = guard.advance(lease.name(), lease.token())
                .chain(() -> sessions.write(lease.name(), lease.token(), session -> work.get()));
        return Mono.create(sink -> VertxContextSupport.subscribe(
                write::toMulti, run -> sink.onCancel(run.with(item -> {}, sink::error, sink::success)::cancel)));
    }
}
