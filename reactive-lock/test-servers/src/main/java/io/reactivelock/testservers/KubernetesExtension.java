package io.reactivelock.testservers;

/**
 * A JUnit extension that skips tests if {@link KubernetesServer} cannot start, and reports the reason.
 *
 * <pre>{@code
 * @RegisterExtension
 * static final KubernetesExtension KUBERNETES = new KubernetesExtension();
 *
 * @Test
 * void works() {
 *     String url = KUBERNETES.server().url(); // pass this to the code under test
 * }
 * }</pre>
 */
public final class KubernetesExtension extends MissingServerExtension {
    /** Creates the extension, for {@code @RegisterExtension} or {@code @ExtendWith}. */
    public KubernetesExtension() {
        super("kubernetes", KubernetesServer::missing);
    }

    /** {@return {@link KubernetesServer#shared()}} */
    public KubernetesServer server() {
        return KubernetesServer.shared();
    }
}
