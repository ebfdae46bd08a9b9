package io.reactivelock.testservers;

/**
 * A JUnit extension for tests of Prometheus rules. It skips them, and reports the reason, unless {@code promtool} is on
 * the {@code PATH} or in {@code REACTIVELOCK_PROMTOOL_EXECUTABLE}.
 */
public final class PromtoolExtension extends MissingServerExtension {
    private static final Executable EXECUTABLE = new Executable("promtool", "promtool");

    /** Creates the extension, for {@code @RegisterExtension}. */
    public PromtoolExtension() {
        super("promtool", EXECUTABLE::missing);
    }

    /** {@return the absolute path of the program} */
    public String command() {
        return EXECUTABLE.command();
    }
}
