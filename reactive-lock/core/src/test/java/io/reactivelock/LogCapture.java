package io.reactivelock;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import reactor.test.util.TestLogger;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Captures the library's log from its construction until the test ends. Declare it as an instance field with
 * {@code @RegisterExtension}, in a class with {@link ChangesJvm}. Loggers that already exist are not captured.
 */
public final class LogCapture extends TestLogger implements AfterEachCallback {
    public LogCapture() {
        this("");
    }

    /** Captures only the loggers whose name ends with the suffix. */
    public LogCapture(String suffix) {
        // Drivers keep their first logger, and a TestLogger throws on a message that contains a percent sign.
        Logger others = Loggers.getLogger("others");
        Loggers.useCustomLoggers(name -> name.startsWith("io.reactivelock") && name.endsWith(suffix) ? this : others);
    }

    /** Omits the stack trace, which a {@link TestLogger} would print among the warnings. */
    @Override
    public synchronized void debug(String message, Throwable error) {
        debug(message + " - " + error);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Loggers.resetLoggerFactory();
    }
}
