package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.mysql.internal.MySqlErrors;
import io.reactivelock.fencing.mysql.internal.MySqlOperations;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The operation ids in MySQL's {@code fencing_guard_operation}. */
record MySqlOperationIds(Transactions<?> transactions, MySqlErrors errors) implements Operations {
    @Override
    public Function<String, Operation> of(String consumer, Duration maxWait) {
        return id -> {
            FenceCall begin = MySqlOperations.begin(consumer, id);
            return new Operation(
                    begin.what(),
                    link -> MySqlWaits.pipelined(link, maxWait, link.send(begin))
                            .thenReturn(new Start(true, null))
                            .onErrorResume(
                                    errors::isDuplicateKey, e -> done(link, MySqlOperations.result(consumer, id)))
                            .onErrorMap(e -> errors.own(begin.what(), Stage.OPEN, errors.ofOperation(begin.what(), e))),
                    (link, result, maxResult) -> store(
                            link,
                            MySqlOperations.remember(consumer, id, result, maxResult),
                            MySqlOperations.truncated(consumer, id, result)));
        };
    }

    /** The failed insert has locked the row, so it is still there unless a trigger or another index rejected the id. */
    private static Mono<Start> done(Link<?> link, FenceCall result) {
        return link.send(result).map(reply -> {
            if (reply.rows().isEmpty()) {
                throw new FencingGuardException(
                        Kind.PERMANENT, result.what() + ": rejected as a duplicate, but the id is not stored", null);
            }
            return new Start(false, MySqlOperations.parseResult((String) reply.value(0)));
        });
    }

    private Mono<?> store(Link<?> link, FenceCall call, Optional<FenceCall> truncated) {
        return link.send(call)
                .onErrorMap(e -> errors.ofResult(call.what(), e))
                .then(truncated.map(link::send).orElseGet(Mono::empty))
                .filter(found -> !found.rows().isEmpty())
                .flatMap(isCut -> Mono.error(MySqlErrors.resultTooLong(call.what(), null)))
                .onErrorMap(e -> errors.own(call.what(), Stage.OPEN, e));
    }

    @Override
    public Mono<Long> forget(@Nullable String consumer, Duration age, int most) {
        FenceCall call =
                consumer == null ? MySqlOperations.forget(age, most) : MySqlOperations.forget(consumer, age, most);
        return transactions.run(
                transactions.dialect().unfenced(call.what()),
                transaction -> MySqlUpdates.count(transaction.link(), Sql.of(call))
                        .onErrorMap(e -> errors.own(call.what(), Stage.OPEN, e)));
    }

    /**
     * When a first attempt rolls back, each waiting insert inherits a lock on the gap. They block each other, and the
     * server ends all but one.
     */
    @Override
    public boolean isOvertaken(Throwable error) {
        return errors.isDeadlock(error);
    }
}
