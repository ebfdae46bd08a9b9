package io.reactivelock.chaos;

import io.reactivelock.chaos.fault.RelaxedGuarantee;
import java.util.Set;

/** The faults that a span may inject. The fewer guarantees a profile relaxes, the more rules the checker applies. */
enum FaultProfile {
    /** Servers and networks fail. */
    CALM,
    /** Also, workers are stopped, sessions are closed, and Redis loses data. */
    ROUGH,
    /** Also, clocks step. */
    STORM;

    Set<RelaxedGuarantee> relaxed() {
        return switch (this) {
            case CALM -> Set.of();
            case ROUGH ->
                Set.of(RelaxedGuarantee.PROMPT_HOLDERS, RelaxedGuarantee.KEPT_LEASES, RelaxedGuarantee.DURABLE_GRANTS);
            case STORM -> Set.of(RelaxedGuarantee.values());
        };
    }

    /** Every other span is calm. */
    static FaultProfile of(int span) {
        if (span % 2 == 1) {
            return CALM;
        }
        return span % 4 == 2 ? STORM : ROUGH;
    }
}
