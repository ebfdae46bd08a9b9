package io.reactivelock.spring.starter.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.LockUse;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Positive;
import jakarta.validation.constraints.Size;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.validation.annotation.Validated;
import reactor.core.publisher.Mono;

class MethodValidationTest {
    @EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
    static class Application {}

    @Validated
    static class Checkout {
        @Locked("item:#{#sku}")
        public @Positive int sell(@NotNull String sku, int count) {
            return count;
        }

        @Locked("item:#{#sku}")
        public Mono<String> reserve(@Size(max = 20) String sku) {
            return Mono.just(sku);
        }
    }

    @Validated
    static class ReactiveCheckout {
        @Locked("item:#{#sku}")
        public Mono<String> reserve(@Size(max = 20) String sku) {
            return Mono.just(sku);
        }
    }

    @Test
    void aValidatedReactiveMethodNeedsNoChecksForBlockingLocks() {
        try (var context = new SpringApplicationBuilder(Application.class, ReactiveCheckout.class)
                .run("--reactive-lock.store=memory")) {
            assertThat(LockUse.ofLocks(context.getBeanFactory())).isTrue();
            assertThat(LockUse.ofBlockingLocks(context.getBeanFactory())).isFalse();
        }
    }

    @Test
    void validatesTheArgumentsBeforeTheyBecomeALockName() {
        try (var context =
                new SpringApplicationBuilder(Application.class, Checkout.class).run("--reactive-lock.store=memory")) {
            Checkout checkout = context.getBean(Checkout.class);
            Mono<String> tooLong = checkout.reserve("a".repeat(600));

            assertThatThrownBy(() -> checkout.sell(null, 1)).isInstanceOf(ConstraintViolationException.class);
            assertThatThrownBy(tooLong::block).isInstanceOf(ConstraintViolationException.class);
            assertThatThrownBy(() -> checkout.sell("apple", 0)).isInstanceOf(ConstraintViolationException.class);
            assertThat(checkout.sell("apple", 2)).isEqualTo(2);
            assertThat(checkout.reserve("apple").block()).isEqualTo("apple");
        }
    }
}
