package io.reactivelock.spring.mysql;

import io.reactivelock.spring.Fenced;
import io.reactivelock.spring.Locked;
import java.util.function.Supplier;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.data.r2dbc.repository.config.EnableR2dbcRepositories;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/** The application of the Spring page, with all auto-configurations. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableR2dbcRepositories(considerNestedRepositories = true)
class MySqlShop {
    static ConfigurableApplicationContext start(String url, String... properties) {
        return new SpringApplicationBuilder(MySqlShop.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.r2dbc.url=" + url,
                        "spring.r2dbc.pool.initial-size=1",
                        "spring.r2dbc.pool.max-acquire-time=2m",
                        "reactive-lock.mysql.reply-timeout=2m",
                        "reactive-lock.mysql.claim-time=1m",
                        "reactive-lock.defaults.lease-time=10m",
                        "reactive-lock.defaults.wait-time=2m")
                .properties(properties)
                .run();
    }

    @Bean
    Checkout checkout(Shelf shelf) {
        return new Checkout(shelf);
    }

    @Table("item")
    record Item(@Id String sku, int units) {}

    @Fenced(resource = "item:#{#sku}")
    interface Shelf extends R2dbcRepository<Item, String> {}

    static class Checkout {
        private final Shelf shelf;

        Checkout(Shelf shelf) {
            this.shelf = shelf;
        }

        @Locked("item:#{#sku}")
        @Transactional
        public Mono<Item> sell(String sku) {
            return shelf.findById(sku).flatMap(item -> shelf.save(new Item(sku, item.units() - 1)));
        }

        @Locked("item:#{#sku}")
        @Transactional
        public <T> Mono<T> inTransaction(String sku, Supplier<Mono<T>> work) {
            return work.get();
        }

        @Locked("item:#{#sku}")
        public <T> Mono<T> underLock(String sku, Supplier<Mono<T>> work) {
            return work.get();
        }
    }
}
