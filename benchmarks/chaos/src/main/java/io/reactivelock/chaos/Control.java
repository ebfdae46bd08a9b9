package io.reactivelock.chaos;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockRequest;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * Forces a late write in every round. The first holder reads, its lease ends, the second holder reads, and then both
 * write, in that order. If the protection accepts the first holder's write, an update is lost, unless a fault ends the
 * round. No other client wants the lock, so the result needs no luck. With {@link WriteProtection#LATE_STATEMENTS}, the
 * second holder leaves a partial transaction.
 */
final class Control {
    private static final Duration SHORT_LEASE_TIME = Duration.ofMillis(300);
    /** A token below that of any grant. */
    private static final FencingToken LOWEST = new FencingToken(1, new Holder(0, 0));

    private final SpanRun run;
    private final WriteProtection protection;

    Control(SpanRun run, WriteProtection protection) {
        this.run = run;
        this.protection = protection;
    }

    Mono<Void> round() {
        return Mono.defer(() -> {
            String resource = protection.resource(run.span(), run.nextOp());
            LockRequest request = Load.request(run, resource);
            LockRequest brief =
                    request.leaseTime(run.clients().possible(SHORT_LEASE_TIME)).withoutRenewal();
            LockRequest patient =
                    request.waitTime(request.waitTime().plus(run.clients().expiryDelay()));
            return create(resource)
                    .then(RecordedHold.during(
                            run,
                            brief,
                            late -> read(late).flatMap(seq -> {
                                Mono<Void> tooLate =
                                        Mono.defer(() -> write(late, seq)).onErrorResume(run::failed);
                                return RecordedHold.during(
                                        run,
                                        patient,
                                        next -> read(next).flatMap(nextSeq -> tooLate.then(write(next, nextSeq))));
                            })));
        });
    }

    /** Creates the resource. A holder that does not advance also needs an existing fence. */
    private Mono<Void> create(String resource) {
        Mono<Void> created = Table.create(run.clients().database(), resource);
        return protection == WriteProtection.NO_ADVANCE
                ? created.then(run.anyDriver().advance(resource, LOWEST))
                : created;
    }

    /** Runs a holder's steps before its pause, and returns the sequence number that it has read. */
    private Mono<Long> read(RecordedHold hold) {
        return switch (protection) {
            case GUARDED, LATE_STATEMENTS -> hold.advance().then(hold.read());
            case UNGUARDED, NO_ADVANCE -> hold.read();
            case CHECK_THEN_WRITE ->
                hold.advance()
                        .then(hold.read())
                        .filterWhen(seq -> Table.fence(run.clients().database(), hold.resource())
                                .map(highest -> highest <= hold.token().value()));
        };
    }

    private Mono<Void> write(RecordedHold hold, long seqRead) {
        ChaosDatabase database = run.clients().database();
        return switch (protection) {
            case GUARDED -> hold.write(seqRead);
            case UNGUARDED, CHECK_THEN_WRITE ->
                database.execute(
                                database.sql().translate(Table.WRITE),
                                Table.write(hold.resource(), hold.token(), seqRead, Table.singleOp(run.nextOp())))
                        .then();
            case LATE_STATEMENTS -> hold.writeLate(seqRead, transaction -> database);
            case NO_ADVANCE ->
                new GuardedWrite(run, hold.resource(), hold.token(), seqRead)
                        .inTransaction()
                        .then();
        };
    }
}
