package io.reactivelock.spring.locked;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import jakarta.annotation.PostConstruct;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.context.annotation.Lazy;

/** Each class whose name starts with {@code Calls} bypasses its proxy in {@code caller}. */
class SelfCallCheckerTest {
    static class Shop {
        @Locked("item:#{#sku}")
        public int sell(String sku, long count) {
            return sku.length();
        }
    }

    static class CallsInALoop extends Shop {
        public void caller(List<String> skus, double[] counts) {
            for (int i = 0; i < skus.size(); i++) {
                sell(i > 2 ? skus.get(i) : "a" + i, (long) (counts[i]++ * 2.5) << 1);
            }
        }
    }

    static class CallsInACatchBlock extends Shop {
        int caller(String count) {
            try {
                return Integer.parseInt(count);
            } catch (NumberFormatException e) {
                return sell(
                        count,
                        switch (count.length()) {
                            case 1 -> 5L;
                            default -> -1L;
                        });
            }
        }
    }

    static class CallsInALambda extends Shop {
        public void caller(List<String> skus) {
            skus.forEach(this::helper);
        }

        private void helper(String sku) {
            List.of(1L).forEach(count -> sell(sku, count));
        }
    }

    static class CallsInAnInnerClass extends Shop {
        public Object caller(String sku) {
            return new Object() {
                @Override
                public String toString() {
                    Supplier<Integer> sale = () -> sell(sku, 1);
                    return sale.get().toString();
                }
            };
        }
    }

    static class CallsBesideItsProxy extends Shop {
        @Autowired
        @Lazy
        CallsBesideItsProxy self;

        public void caller(String sku) {
            self.sell(sku, sell(sku, 1));
        }
    }

    abstract static class Template<T> {
        public void caller(List<T> items) {
            items.forEach(item -> handle(item));
        }

        abstract void handle(T item);
    }

    /** Public, so that it has a bridge for the inherited method. */
    public static class CallsInAnInheritedMethod extends Template<String> {
        @Override
        @Locked("item:#{#sku}")
        public void handle(String sku) {}
    }

    interface Batch {
        void one(String sku);

        default void caller(List<String> skus) {
            skus.forEach(this::one);
        }
    }

    static class CallsInADefaultMethod implements Batch {
        @Override
        @Locked("item:#{#sku}")
        public void one(String sku) {}
    }

    static class CallsInAPrivateCallback extends Shop {
        @PostConstruct
        @SuppressWarnings("UnusedMethod") // Spring calls it
        private void caller() {
            sell("a", 1);
        }
    }

    static class CallsUnderAnotherLock extends Shop {
        @Locked("cart:#{#sku}")
        public void caller(String sku) {
            sell(sku, 1);
        }
    }

    static class CallsWithoutFencing extends Shop {
        @Locked(name = "item:#{#sku}", fenced = Locked.Fencing.FALSE)
        public void caller(String sku) {
            sell(sku, 1);
        }
    }

    static class CallsForAnotherKey extends Shop {
        @Locked("item:#{#from}")
        public void caller(String from, String to) {
            sell(from, 1);
            sell(to, 1);
        }
    }

    static class CallsALeadersMethod {
        public void caller() {
            bill();
        }

        @LeaderOnly("billing")
        public void bill() {}
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                CallsInALoop.class,
                CallsInACatchBlock.class,
                CallsInALambda.class,
                CallsInAnInnerClass.class,
                CallsBesideItsProxy.class,
                CallsInAnInheritedMethod.class,
                CallsInADefaultMethod.class,
                CallsInAPrivateCallback.class,
                CallsUnderAnotherLock.class,
                CallsWithoutFencing.class,
                CallsForAnotherKey.class,
                CallsALeadersMethod.class,
                CallsAfterASuspension.class
            })
    void rejectsACallThroughThis(Class<?> bean) {
        LockedContexts.withLocks()
                .withConfiguration(AutoConfigurations.of(LeaderOnlyAutoConfiguration.class))
                .withBean(bean)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining(
                                "caller calls it through 'this', which takes no lock. Move it to another bean"));
    }

    @Test
    void checksALazyBeanAtStartup() {
        LockedContexts.withLocks()
                .withBean(CallsInALoop.class, CallsInALoop::new, bean -> bean.setLazyInit(true))
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("caller calls it through 'this'"));
    }

    static class Correct extends Shop {
        @Autowired
        @Lazy
        Correct self;

        public void throughTheProxy(String sku, Shop other) {
            self.sell(sku, hashCode());
            other.sell(toString(), 1);
            List.of(1L).forEach(count -> self.sell(sku, count));
        }

        @Locked("item:#{#p1}")
        public void underTheSameLock(long count, String sku) {
            List.of(count).forEach(each -> step(sku));
        }

        protected void step(String item) {
            sell(item, 1);
        }

        @Locked(name = "item:#{#skus}", each = true)
        public void underALockForEach(List<String> skus) {
            skus.forEach(sku -> sell(sku, 1));
        }

        /** Runs on the proxy itself. */
        public final void inAFinalMethod() {
            sell("a", 1);
        }

        @Override
        public int sell(String sku, long count) {
            return super.sell(sku, count);
        }
    }

    static class Overriding extends CallsInALoop {
        @Override
        public void caller(List<String> skus, double[] counts) {}
    }

    @Locked("stock")
    static class WholeType {
        public int units() {
            return 1;
        }

        public int doubled() {
            return 2 * units();
        }

        @Override
        public String toString() {
            return "Stock " + units();
        }
    }

    static class Listener implements Consumer<String> {
        @Override
        @Locked("item:#{#sku}")
        public void accept(String sku) {}
    }

    @ParameterizedTest
    @ValueSource(
            classes = {Correct.class, Overriding.class, WholeType.class, Listener.class, LockedAcrossASuspension.class})
    void acceptsCallsThatHaveTheirLock(Class<?> bean) {
        LockedContexts.withLocks()
                .withBean(bean)
                .run(context -> assertThat(context).hasNotFailed());
    }
}
