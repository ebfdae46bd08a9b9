package io.reactivelock;

import io.reactivelock.spi.AttemptResult;
import java.util.concurrent.ThreadLocalRandom;

/** Holders and tokens for tests that call a backend directly. */
public final class Grants {
    private Grants() {}

    /** Returns a new, random holder. */
    public static Holder holder() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return new Holder(random.nextLong(), random.nextLong());
    }

    /** Returns the token of a grant. Any other result fails the test. */
    public static long token(AttemptResult result) {
        return ((AttemptResult.Granted) result).token();
    }
}
