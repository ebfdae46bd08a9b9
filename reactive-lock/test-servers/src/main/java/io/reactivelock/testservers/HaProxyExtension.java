package io.reactivelock.testservers;

/** A JUnit extension that skips tests if {@link HaProxy} is missing, and reports the reason. */
public final class HaProxyExtension extends MissingServerExtension {
    /** Creates the extension, for {@code @RegisterExtension} or {@code @ExtendWith}. */
    public HaProxyExtension() {
        super("haproxy", HaProxy::missing);
    }
}
