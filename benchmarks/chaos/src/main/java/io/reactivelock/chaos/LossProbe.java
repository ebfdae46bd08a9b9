package io.reactivelock.chaos;

import io.reactivelock.LeaseLoss;
import io.reactivelock.LockRequest;
import reactor.core.publisher.Mono;

/** Takes a lease without renewal, and measures how late the signal of its loss comes. */
final class LossProbe {
    private final SpanRun run;
    private final LockRequest request;

    LossProbe(SpanRun run) {
        this.run = run;
        // On a busy machine, a shorter lease than that of the other holders ends before its grant arrives.
        this.request =
                Load.request(run, "probe/" + run.span() + "/" + run.nextOp()).withoutRenewal();
    }

    Mono<Void> once() {
        return run.clients().locks().acquire(request).flatMap(lease -> {
            long end = System.nanoTime() + lease.remaining().toNanos();
            return lease.lost()
                    .filter(loss -> loss.reason() == LeaseLoss.Reason.EXPIRED)
                    .doOnNext(loss ->
                            run.history().add(new HistoryEntry.LossNoticed(Math.max(0, System.nanoTime() - end))))
                    .then();
        });
    }
}
