package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockEvent;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.LockReporter;
import io.reactivelock.operate.Revocation;
import io.reactivelock.operate.RevokeStep;
import io.reactivelock.spi.AcquireCommand;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/** Stores the data of operators: a revoked lock, and their notes. */
public final class Operator {
    /** A lock and a resource. Its revocation stops after the take-over, so the lock keeps its stand-in. */
    public static final String REVOKED = "revoked";

    public static final Holder REVOKED_HOLDER = Holder.parse("e0e1e2e3e4e5e6e7e8e9eaebecedeeef");
    public static final FencingToken REVOKED_FENCE = new FencingToken(Scenario.TOKEN, REVOKED_HOLDER);
    public static final Revocation REVOCATION = Revocation.of(REVOKED, REVOKED_HOLDER, Scenario.TOKEN, "hängt")
            .by("night shift")
            .resources(List.of(REVOKED));

    /** A lock of a client that has described itself. */
    public static final String DESCRIBED = "described";

    public static final ClientInfo CLIENT = new ClientInfo("café", "host-1", 4711);

    private Operator() {}

    public static LockOperations operations(Application application) {
        LockOperations operations = LockOperations.create(application.backend()).timeout(PATIENCE);
        return application instanceof GuardedApplication guarded ? operations.guard(guarded.guard()) : operations;
    }

    static void record(Application application) {
        LockOperations operations = operations(application);
        // The checks follow this order, and finishing the revocation writes its event again.
        if (operations.hasNotes()) {
            report(application, operations);
        }
        revoke(application);
    }

    private static void revoke(Application application) {
        Scenario.acquire(
                application.backend(),
                new AcquireCommand(REVOKED, REVOKED_HOLDER, application.leaseTime(), Scenario.TOKEN - 1, 1));
        if (application instanceof GuardedApplication guarded) {
            await(guarded.guard().advance(REVOKED, REVOKED_FENCE));
            await(guarded.guard().fenceOff(REVOKED, Scenario.TOKEN));
        }
        // Without a guard, a revocation of any release waits after the take-over.
        await(LockOperations.create(application.backend())
                .timeout(PATIENCE)
                .revoke(REVOCATION)
                .filter(step -> step.kind() == RevokeStep.Kind.WAITING)
                .next()
                .single());
        Scenario.report("revocation");
    }

    private static void report(Application application, LockOperations operations) {
        LockReporter reporter = LockReporter.create(application.backend(), CLIENT);
        LockClient locks = LockClient.create(
                application.backend(), LockClientOptions.defaults().observer(reporter));
        Holder holder = await(locks.acquire(LockRequest.of(DESCRIBED).leaseTime(application.leaseTime())))
                .token()
                .holder();
        reporter.refused(new StaleTokenException(Scenario.RESOURCE, Scenario.FLOOR.value(), Scenario.TOKEN, null));

        // The reporter writes in the background.
        awaitValue(operations.client(holder));
        awaitValue(operations
                .events()
                .filter(events -> events.stream().anyMatch(event -> event.kind() == LockEvent.Kind.REFUSED)));
        Scenario.report("operator-notes");
    }

    private static void awaitValue(Mono<?> read) {
        await(read.repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(10))));
    }
}
