package io.reactivelock.testservers;

/** A JUnit extension that skips tests if {@link ChromeDriver} is missing, and reports the reason. */
public final class ChromeDriverExtension extends MissingServerExtension {
    /** Creates the extension, for {@code @RegisterExtension} or {@code @ExtendWith}. */
    public ChromeDriverExtension() {
        super("chromedriver", ChromeDriver::missing);
    }
}
