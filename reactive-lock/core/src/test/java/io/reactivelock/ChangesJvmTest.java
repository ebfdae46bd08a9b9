package io.reactivelock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Operators;
import reactor.test.scheduler.VirtualTimeScheduler;
import reactor.test.util.TestLogger;
import reactor.util.Loggers;
import reactor.util.context.Context;

@Isolated("inspects the JVM")
class ChangesJvmTest {
    private static final String PROPERTY = "reactivelock.changed";
    private static final TestLogger LOG = new TestLogger();
    private static final List<Object> DROPPED = new ArrayList<>();

    @AfterAll
    static void findsEverythingRestored() {
        Operators.onNextDropped("afterwards", Context.empty());

        assertThat(DROPPED).containsExactly("meanwhile");
        assertThat(System.getProperty(PROPERTY)).isNull();
        assertThat(Loggers.getLogger("any")).isNotSameAs(LOG);
        assertThat(VirtualTimeScheduler.isFactoryEnabled()).isFalse();
    }

    @Nested
    @ChangesJvm("changes all that the extension restores")
    class Careless {
        @Test
        void leavesItsChangesBehind() {
            System.setProperty(PROPERTY, "true");
            Hooks.onNextDropped(DROPPED::add);
            Operators.onNextDropped("meanwhile", Context.empty());
            Loggers.useCustomLoggers(name -> LOG);
            VirtualTimeScheduler.getOrSet();

            assertThat(Loggers.getLogger("any")).isSameAs(LOG);
            assertThat(VirtualTimeScheduler.isFactoryEnabled()).isTrue();
        }
    }
}
