package io.reactivelock.spring.locked;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.Locked;
import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;

class LifecycleCallbacksTest {
    @Locked("item:#{#sku}")
    static class Shop implements InitializingBean {
        private final List<String> calls = new ArrayList<>();

        @PostConstruct
        public void open() {
            sell("open");
        }

        @Override
        public void afterPropertiesSet() {
            sell("set");
        }

        @PreDestroy
        public void close() {
            calls.clear();
        }

        public List<String> sell(String sku) {
            calls.add(HeldLock.current().isPresent() ? "locked " + sku : sku);
            return calls;
        }
    }

    @Locked("cart")
    static class Cart {
        private boolean isOpen;

        public void open() {
            isOpen = true;
        }

        public boolean isOpen() {
            return isOpen;
        }
    }

    static class Warehouse implements InitializingBean {
        @Override
        @Locked("warehouse")
        public void afterPropertiesSet() {}
    }

    @Test
    void theAnnotationOfATypeSkipsItsCallbacks() {
        LockedContexts.withLocks()
                .withBean(Shop.class)
                .withBean(Cart.class, Cart::new, bean -> bean.setInitMethodName("open"))
                .run(context -> {
                    assertThat(context.getBean(Shop.class).sell("apple"))
                            .containsExactly("open", "set", "locked apple");
                    assertThat(context.getBean(Cart.class).isOpen()).isTrue();
                });
    }

    @Test
    void rejectsTheAnnotationOnTheCallbackOfAnInterface() {
        LockedContexts.withLocks()
                .withBean(Warehouse.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("lifecycle callbacks"));
    }
}
