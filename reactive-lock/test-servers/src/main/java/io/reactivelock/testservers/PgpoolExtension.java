package io.reactivelock.testservers;

/** A JUnit extension that skips tests if {@link Pgpool} is missing, and reports the reason. */
public final class PgpoolExtension extends MissingServerExtension {
    /** Creates the extension, for {@code @RegisterExtension} or {@code @ExtendWith}. */
    public PgpoolExtension() {
        super("pgpool", Pgpool::missing);
    }
}
