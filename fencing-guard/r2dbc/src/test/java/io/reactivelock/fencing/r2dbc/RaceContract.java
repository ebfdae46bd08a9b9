package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes that race with the advance of the next holder. */
@Tag("undelayed") // equal delays keep both sides in step, so the control would accept no stale write
public abstract class RaceContract<D extends GuardDatabase> extends GuardContract<D> {
    private static final int MANY = Boolean.getBoolean("reactivelock.long") ? 20_000 : 300;

    protected RaceContract(GuardPair<D> pair) {
        super(pair);
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
    void noWriteCommitsAfterTheNextHolderHasAdvancedAndRead(String isolation) { // E1, E2
        race(isolation, 40);
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
    @Tag("nightly")
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void noneOfManyStaleWritesCommits(String isolation) { // E1, E2
        race(isolation, MANY);
    }

    private void race(String isolation, int writes) {
        StaleWriteRace race = new StaleWriteRace(at(isolation), guard);

        StaleWriteRace.Tally guarded = race.untilLost(writes);
        StaleWriteRace.Tally control = race.untilStale(StaleWriteRace.Form.CONTROL);

        System.out.println(isolation + ": guard " + guarded + ", control " + control);
        assertThat(guarded.stale()).isZero();
        assertThat(control.stale()).isPositive();
    }
}
