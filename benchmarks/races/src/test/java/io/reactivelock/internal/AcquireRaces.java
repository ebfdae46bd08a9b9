package io.reactivelock.internal;

import static org.openjdk.jcstress.annotations.Expect.ACCEPTABLE;

import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;

/** Races of a grant with the other events that can end an acquire. In each interleaving, exactly one event wins. */
public final class AcquireRaces {
    private static final String FREE = "caller waits, lock free";
    private static final String HELD = "caller has it, lock held";
    private static final String GIVEN_BACK = "caller had it, lock free";
    private static final String TOO_LATE = "caller got LockBackendException, lock free";
    private static final String DISPOSED = "caller got LockClientDisposedException, lock free";

    private AcquireRaces() {}

    /** One caller with an attempt in flight. */
    @State
    public static class PendingAcquire {
        private final RaceScene client = new RaceScene();
        private final RaceScene.Caller caller = client.caller();

        public PendingAcquire() {
            caller.acquire();
        }

        void grant() {
            client.grant(1);
        }

        void cancel() {
            caller.cancel();
        }

        void deadline() {
            client.deadline();
        }

        void dispose() {
            client.engine.close().subscribe();
        }

        String outcome() {
            return "caller " + caller + ", lock " + client;
        }
    }

    @JCStressTest
    @Outcome(id = FREE, expect = ACCEPTABLE, desc = "The cancel came first, and the grant was released. // A3")
    @Outcome(
            id = HELD,
            expect = ACCEPTABLE,
            desc = "The lease was already on its way to the caller, which now owns it. // G2")
    public static class GrantMeetsCancel {
        @Actor
        public void grant(PendingAcquire pending) {
            pending.grant();
        }

        @Actor
        public void cancel(PendingAcquire pending) {
            pending.cancel();
        }

        @Arbiter
        public void outcome(PendingAcquire pending, L_Result result) {
            result.r1 = pending.outcome();
        }
    }

    @JCStressTest
    @Outcome(id = HELD, expect = ACCEPTABLE, desc = "The grant came in time.")
    @Outcome(id = TOO_LATE, expect = ACCEPTABLE, desc = "The deadline came first, and the grant was released. // A1")
    public static class GrantMeetsDeadline {
        @Actor
        public void grant(PendingAcquire pending) {
            pending.grant();
        }

        @Actor
        public void deadline(PendingAcquire pending) {
            pending.deadline();
        }

        @Arbiter
        public void outcome(PendingAcquire pending, L_Result result) {
            result.r1 = pending.outcome();
        }
    }

    @JCStressTest
    @Outcome(
            id = GIVEN_BACK,
            expect = ACCEPTABLE,
            desc = "The acquire had completed; no lease outlives its client. // C7")
    @Outcome(id = DISPOSED, expect = ACCEPTABLE, desc = "The close came first, and the grant was released.")
    public static class GrantMeetsDispose {
        @Actor
        public void grant(PendingAcquire pending) {
            pending.grant();
        }

        @Actor
        public void dispose(PendingAcquire pending) {
            pending.dispose();
        }

        @Arbiter
        public void outcome(PendingAcquire pending, L_Result result) {
            result.r1 = pending.outcome();
        }
    }

    @JCStressTest
    @Outcome(id = TOO_LATE, expect = ACCEPTABLE, desc = "The deadline came first, and the cancel too late to matter.")
    @Outcome(id = HELD, expect = ACCEPTABLE, desc = "The grant came first, and the cancel too late to matter.")
    @Outcome(
            id = FREE,
            expect = ACCEPTABLE,
            desc = "The grant won, but the cancel came before the lease, which was released.")
    public static class GrantMeetsDeadlineAndCancel {
        @Actor
        public void grant(PendingAcquire pending) {
            pending.grant();
        }

        @Actor
        public void deadlineAndCancel(PendingAcquire pending) {
            pending.deadline();
            pending.cancel();
        }

        @Arbiter
        public void outcome(PendingAcquire pending, L_Result result) {
            result.r1 = pending.outcome();
        }
    }

    @JCStressTest
    @Outcome(id = FREE, expect = ACCEPTABLE, desc = "The cancel came first, so the caller gets no further signal.")
    @Outcome(id = TOO_LATE, expect = ACCEPTABLE, desc = "The deadline came first.")
    public static class CancelMeetsDeadline {
        @Actor
        public void cancel(PendingAcquire pending) {
            pending.cancel();
        }

        @Actor
        public void deadline(PendingAcquire pending) {
            pending.deadline();
        }

        @Arbiter
        public void outcome(PendingAcquire pending, L_Result result) {
            pending.grant(); // the grant arrives after the caller has stopped waiting
            result.r1 = pending.outcome();
        }
    }
}
