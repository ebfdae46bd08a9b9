package io.reactivelock.spring.client;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LockClientCustomizer;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import reactor.core.publisher.Mono;

@DisplayName("The client's bean")
class LockClientBeanTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ReactiveLockAutoConfiguration.class))
            .withBean(LockBackend.class, InMemoryLockBackend::create);

    @Configuration(proxyBeanMethods = false)
    static class Observers {
        static final List<String> HEARD = new ArrayList<>();

        @Bean
        @Order(2)
        LockObserver second() {
            return new LockObserver() {
                @Override
                public void acquireStarted(Acquire acquire) {
                    HEARD.add("second");
                }
            };
        }

        @Bean
        @Order(1)
        LockObserver first() {
            return new LockObserver() {
                @Override
                public void acquireStarted(Acquire acquire) {
                    HEARD.add("first");
                    throw new IllegalStateException("this failure is only logged");
                }
            };
        }
    }

    @Test
    @DisplayName("notifies every observer in order, even if an observer throws")
    void notifiesEveryObserverInOrderEvenIfOneThrows() {
        Observers.HEARD.clear();
        runner.withUserConfiguration(Observers.class).run(context -> {
            Boolean released = context.getBean(LockClient.class)
                    .withLock(LockRequest.of("order:42"), lease -> Mono.just(true))
                    .block(PATIENCE);
            assertThat(released).isTrue();
            assertThat(Observers.HEARD).containsExactly("first", "second");
        });
    }

    @Configuration(proxyBeanMethods = false)
    static class Customizers {
        static final List<String> CALLS = new ArrayList<>();

        @Bean
        @Order(2)
        LockClientCustomizer outer() {
            return client -> named("outer", client);
        }

        @Bean
        @Order(1)
        LockClientCustomizer inner() {
            return client -> named("inner", client);
        }

        private static LockClient named(String name, LockClient client) {
            return (LockClient) Proxy.newProxyInstance(
                    LockClient.class.getClassLoader(), new Class<?>[] {LockClient.class}, (me, call, its) -> {
                        if (call.getDeclaringClass() != Object.class) {
                            CALLS.add(name + ' ' + call.getName());
                        }
                        return call.invoke(client, its);
                    });
        }
    }

    @Test
    @DisplayName("is decorated in order, and closed through its decorators")
    void appliesDecoratorsInOrderAndClosesThroughThem() {
        Customizers.CALLS.clear();
        runner.withUserConfiguration(Customizers.class)
                .run(context ->
                        assertThat(context.getBean(LockClient.class).options()).isNotNull());
        assertThat(Customizers.CALLS).containsExactly("outer options", "inner options", "outer close", "inner close");
    }

    @Test
    @DisplayName("is closed if a decorator throws")
    void closesTheClientIfADecoratorThrows() {
        AtomicBoolean closed = new AtomicBoolean();
        LockBackend backend = new DelegatingLockBackend(InMemoryLockBackend.create()) {
            @Override
            public Mono<Void> close() {
                return Mono.fromRunnable(() -> closed.set(true));
            }
        };
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ReactiveLockAutoConfiguration.class))
                .withBean(LockBackend.class, () -> backend, definition -> definition.setDestroyMethodName(""))
                .withBean(LockClientCustomizer.class, () -> client -> {
                    throw new IllegalStateException("not today");
                })
                .run(context -> {
                    assertThat(context.getStartupFailure()).rootCause().hasMessage("not today");
                    assertThat(closed).isTrue();
                });
    }

    @Test
    @DisplayName("uses the primary backend if there are several")
    void usesThePrimaryBackend() {
        runner.withBean("other", LockBackend.class, InMemoryLockBackend::create)
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LockClient.class));
        runner.withBean(
                        "other",
                        LockBackend.class,
                        InMemoryLockBackend::create,
                        definition -> definition.setPrimary(true))
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
    }
}
