package io.reactivelock.spring.fenced;

import io.reactivelock.LockClient;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.FilterType;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.data.r2dbc.repository.config.EnableR2dbcRepositories;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/** An application with no annotation and no property for fencing, and with no enforced table. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableR2dbcRepositories(
        considerNestedRepositories = true,
        includeFilters = @ComponentScan.Filter(type = FilterType.ASSIGNABLE_TYPE, classes = PlainShop.Bookings.class))
class PlainShop {
    static final String ELECTION = "plain-shop";

    static ConfigurableApplicationContext start(String url, String... properties) {
        return new SpringApplicationBuilder(PlainShop.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.r2dbc.url=" + url,
                        "spring.r2dbc.pool.initial-size=1",
                        "spring.r2dbc.pool.max-acquire-time=2m",
                        "reactive-lock.defaults.lease-time=10m",
                        "reactive-lock.defaults.wait-time=2m")
                .properties(properties)
                .run();
    }

    @Bean
    LockClient locks() {
        return LockClient.create(InMemoryLockBackend.create());
    }

    @Bean
    Bank bank() {
        return new Bank();
    }

    @Table("booking")
    record Booking(@Nullable @Id Long id, String account) {}

    interface Bookings extends R2dbcRepository<Booking, Long> {}

    static class Bank {
        @Locked("#{#account}")
        @Transactional
        public Mono<?> inTransaction(String account, Supplier<Mono<?>> work) {
            return work.get();
        }

        @Locked("#{#account}")
        public Mono<?> underLock(String account, Supplier<Mono<?>> work) {
            return work.get();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<?> inNewTransaction(Supplier<Mono<?>> work) {
            return work.get();
        }

        @LeaderOnly(ELECTION)
        public Mono<Boolean> onLeader(Supplier<Mono<?>> work) {
            return work.get().thenReturn(true);
        }
    }
}
