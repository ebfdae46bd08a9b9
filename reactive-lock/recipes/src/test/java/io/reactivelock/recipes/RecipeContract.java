package io.reactivelock.recipes;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import java.time.Duration;

/** The methods that a test class supplies to the contracts of all recipes. */
interface RecipeContract {
    /** Returns another backend on the server under test. The contract closes it. */
    LockBackend backend();

    /** Returns the time that clients and server run on. The default is real time. */
    default ContractTime time() {
        return new PatientTime();
    }

    /** Returns a lease time that is short enough to wait for its end. */
    default Duration leaseTime() {
        return Duration.ofSeconds(2);
    }

    /** Returns how many cancels to try for each recipe. */
    default int cancels() {
        return Integer.getInteger("reactivelock.cancels", 300);
    }
}
