package io.reactivelock;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.Properties;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.parallel.Isolated;
import reactor.core.publisher.Hooks;
import reactor.test.scheduler.VirtualTimeScheduler;
import reactor.util.Loggers;

/**
 * Marks a test class that changes the whole JVM. No other test runs beside it, and its own tests run one at a time.
 * Reactor's schedulers are restored after each test. Its loggers and hooks, and the system properties, are restored
 * after the class, also if a test or its preparation has failed.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Isolated
@ExtendWith(ChangesJvm.Restoration.class)
public @interface ChangesJvm {
    /** {@return what the class changes} */
    String value();

    /** The extension that restores the state. */
    final class Restoration implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
        private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(ChangesJvm.class);

        private record Before(Properties properties, boolean propagatesContext) {}

        @Override
        public void beforeAll(ExtensionContext context) {
            // an enclosing class has stored its state already, and restores it after its last nested class
            if (context.getStore(NAMESPACE).get(Before.class) == null) {
                Properties properties = new Properties();
                properties.putAll(System.getProperties());
                context.getStore(NAMESPACE)
                        .put(Before.class, new Before(properties, Hooks.isAutomaticContextPropagationEnabled()));
            }
        }

        @Override
        public void afterEach(ExtensionContext context) {
            VirtualTimeScheduler.reset();
        }

        @Override
        public void afterAll(ExtensionContext context) {
            Before before = context.getStore(NAMESPACE).remove(Before.class, Before.class);
            if (before == null) {
                return;
            }
            VirtualTimeScheduler.reset();
            Loggers.resetLoggerFactory();
            Hooks.resetOnErrorDropped();
            Hooks.resetOnNextDropped();
            Hooks.resetOnOperatorError();
            Hooks.resetOnEachOperator();
            Hooks.resetOnLastOperator();
            if (before.propagatesContext()) {
                Hooks.enableAutomaticContextPropagation();
            } else {
                Hooks.disableAutomaticContextPropagation();
            }
            System.getProperties().keySet().retainAll(before.properties().keySet());
            System.getProperties().putAll(before.properties());
        }
    }
}
