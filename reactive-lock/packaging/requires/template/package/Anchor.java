package ${module.name}.internal;

import java.net.ContentHandlerFactory;

/**
 * Makes the JVM resolve this module, which no application requires. The JVM resolves every provider of a service that
 * {@code java.base} uses, and this service lets a provider decline every request.
 */
public final class Anchor {
    private Anchor() {}

    /**
     * Called by the JVM.
     *
     * @return a factory that handles no type of content
     */
    public static ContentHandlerFactory provider() {
        return type -> null;
    }
}
