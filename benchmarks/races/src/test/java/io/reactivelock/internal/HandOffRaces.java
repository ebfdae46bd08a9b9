package io.reactivelock.internal;

import static org.openjdk.jcstress.annotations.Expect.ACCEPTABLE;

import java.util.List;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;

/**
 * Races of a release, which may hand the lock to a waiter of the same client, with other events of that client (F10).
 */
public final class HandOffRaces {
    private static final String HANDED_ON = "second has it, third waits, lock held";
    private static final String ASKED_FOR = "second waits, third waits, lock free and asked for";
    private static final String TO_THE_THIRD = "second waits, third has it, lock held";
    private static final String PASSED_ON = "second had it, third has it, lock held";
    private static final String ENDED = "second had it, third waits, lock free";

    private HandOffRaces() {}

    /** The first caller holds the lock, with three tokens. Two other callers may wait for it. */
    static class Scene {
        final RaceScene client = new RaceScene();
        final RaceScene.Caller first = client.caller();
        final RaceScene.Caller second = client.caller();
        final RaceScene.Caller third = client.caller();
        private final NamedLock lock;

        Scene(int waiting) {
            first.acquire();
            client.grant(3);
            lock = client.heldLock();
            client.now.set(RaceScene.REQUEST.leaseTime().toNanos() / 2);
            List.of(second, third).subList(0, waiting).forEach(RaceScene.Caller::acquire);
        }

        void release() {
            first.lease().release().subscribe();
        }

        /** A renewal reports that another client holds the lock. */
        void loseLock() {
            client.take();
            lock.onTaken(first.lease().backendHolder());
        }

        /** Moves the clock to the end of the first lease. A lease that began at the release would still be valid. */
        void expireLease() {
            client.now.set(RaceScene.REQUEST.leaseTime().toNanos());
            first.lease().isValid();
        }

        String outcome() {
            return "second " + second + ", third " + third + ", lock " + client;
        }
    }

    /** The lock has no waiter yet. */
    @State
    public static class NoWaiter extends Scene {
        public NoWaiter() {
            super(0);
        }
    }

    /** The second caller waits. */
    @State
    public static class OneWaiter extends Scene {
        public OneWaiter() {
            super(1);
        }
    }

    /** The second caller waits, and the third caller behind it. */
    @State
    public static class TwoWaiters extends Scene {
        public TwoWaiters() {
            super(2);
        }
    }

    @JCStressTest
    @Outcome(id = HANDED_ON, expect = ACCEPTABLE, desc = "The second caller asked in time, and gets the hand-off.")
    @Outcome(id = ASKED_FOR, expect = ACCEPTABLE, desc = "The second caller came too late, and asks the backend.")
    public static class ReleaseMeetsAcquire {
        @Actor
        public void release(NoWaiter scene) {
            scene.release();
        }

        @Actor
        public void secondAsks(NoWaiter scene) {
            scene.second.acquire();
        }

        @Arbiter
        public void outcome(NoWaiter scene, L_Result result) {
            result.r1 = scene.outcome();
        }
    }

    @JCStressTest
    @Outcome(
            id = TO_THE_THIRD,
            expect = ACCEPTABLE,
            desc = "The second caller has cancelled, so the third gets the lock. // F5")
    @Outcome(id = HANDED_ON, expect = ACCEPTABLE, desc = "The second caller has the lock; its cancel came too late.")
    @Outcome(
            id = PASSED_ON,
            expect = ACCEPTABLE,
            desc = "The cancel met the lease on its way, so the lock passes to the third caller.")
    public static class ReleaseMeetsCancel {
        @Actor
        public void release(TwoWaiters scene) {
            scene.release();
        }

        @Actor
        public void secondCancels(TwoWaiters scene) {
            scene.second.cancel();
        }

        @Arbiter
        public void outcome(TwoWaiters scene, L_Result result) {
            result.r1 = scene.outcome();
        }
    }

    @JCStressTest
    @Outcome(id = ENDED, expect = ACCEPTABLE, desc = "The lease was handed off, and then lost with the lock.")
    @Outcome(id = ASKED_FOR, expect = ACCEPTABLE, desc = "The loss came first, so there is no hand-off.")
    public static class ReleaseMeetsLoss {
        @Actor
        public void release(OneWaiter scene) {
            scene.release();
        }

        @Actor
        public void loseLock(OneWaiter scene) {
            scene.loseLock();
        }

        @Arbiter
        public void outcome(OneWaiter scene, L_Result result) {
            result.r1 = scene.outcome();
        }
    }

    @JCStressTest
    @Outcome(id = ENDED, expect = ACCEPTABLE, desc = "The lease was handed off, and has expired too. // B2")
    @Outcome(id = ASKED_FOR, expect = ACCEPTABLE, desc = "The lease expired first, so there is no hand-off.")
    public static class ReleaseMeetsExpiry {
        @Actor
        public void release(OneWaiter scene) {
            scene.release();
        }

        @Actor
        public void expireLease(OneWaiter scene) {
            scene.expireLease();
        }

        @Arbiter
        public void outcome(OneWaiter scene, L_Result result) {
            result.r1 = scene.outcome();
        }
    }
}
