package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.reactivelock.Holder;
import io.reactivelock.operate.LockEvent;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.RevokeStep;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.upgrades.application.Application;
import io.reactivelock.upgrades.application.GuardedApplication;
import io.reactivelock.upgrades.application.Operator;
import io.reactivelock.upgrades.application.Scenario;

/** Checks that today's code understands the data of an {@link Operator}. */
final class OperatorChecks {
    private OperatorChecks() {}

    /** The revoked holder stays locked out, and today's operator can finish the revocation. */
    static void revocation(Application today) {
        LockOperations operations = Operator.operations(today);
        AcquireCommand next = new AcquireCommand(Operator.REVOKED, ScenarioChecks.newHolder(), today.leaseTime(), 0, 1);

        assertThat(await(operations.inspect(Operator.REVOKED)).holds())
                .extracting(ListedHold::isRevoked, ListedHold::token)
                .containsExactly(tuple(true, Scenario.TOKEN));
        assertThat(await(today.backend().tryAcquire(next))).isInstanceOf(Busy.class);
        if (today instanceof GuardedApplication guarded) {
            ScenarioChecks.assertStale(
                    guarded.guard().advance(Operator.REVOKED, Operator.REVOKED_FENCE), Scenario.TOKEN);
        }

        assertThat(await(operations.revoke(Operator.REVOCATION.withoutWaiting()).collectList()))
                .extracting(RevokeStep::kind)
                .contains(RevokeStep.Kind.RELEASED);
        assertThat(Scenario.acquire(today.backend(), next)).isGreaterThan(Scenario.TOKEN);
    }

    static void notes(Application today) {
        LockOperations operations = Operator.operations(today);
        Holder described =
                await(operations.inspect(Operator.DESCRIBED)).holds().get(0).holder();

        assertThat(await(operations.client(described))).isEqualTo(Operator.CLIENT);
        assertThat(await(operations.events()))
                .extracting(LockEvent::kind, LockEvent::name, LockEvent::token, LockEvent::actor, LockEvent::detail)
                .containsExactlyInAnyOrder(
                        tuple(LockEvent.Kind.REVOKED, Operator.REVOKED, Scenario.TOKEN, "night shift", "hängt"),
                        tuple(
                                LockEvent.Kind.REFUSED,
                                Scenario.RESOURCE,
                                Scenario.FLOOR.value(),
                                "café on host-1 (4711)",
                                "the fence is at " + Scenario.TOKEN));
    }
}
