package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OperationCalls;
import io.reactivelock.fencing.postgresql.PostgresFence;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The operation ids in PostgreSQL's {@code fencing_guard_operation}. */
record PostgresOperations(Transactions<?> transactions, FenceErrors errors) implements Operations {
    /** The first call of a JVM blocks while it reads the guard's SQL from the class path. */
    @Override
    public Function<String, Operation> of(String consumer, Duration maxWait) {
        PostgresFence fence = PostgresFence.create(transactions.options().lockTimeout(maxWait));
        return id -> {
            FenceCall begin = fence.once(consumer, id);
            return new Operation(begin.what(), link -> begin(link, begin), (link, result, maxResult) -> {
                FenceCall call = OperationCalls.remember(consumer, id, result, maxResult);
                return link.send(call).onErrorMap(e -> errors.own(call.what(), Stage.OPEN, e));
            });
        };
    }

    private Mono<Start> begin(Link<?> link, FenceCall call) {
        return link.row(call)
                .map(reply -> new Start(reply.isTrue(), (String) reply.value(1)))
                .onErrorMap(e -> errors.own(call.what(), Stage.OPEN, errors.ofOperation(call.what(), e)));
    }

    @Override
    public Mono<Long> forget(@Nullable String consumer, Duration age, int most) {
        FenceCall call =
                consumer == null ? PostgresFence.forget(age, most) : OperationCalls.forget(consumer, age, most);
        return transactions.committed(
                call.what(),
                link -> PostgresDialect.confirmed(call.what(), link.row(call)).map(Reply::number));
    }

    @Override
    public boolean isOvertaken(Throwable error) {
        return false;
    }
}
