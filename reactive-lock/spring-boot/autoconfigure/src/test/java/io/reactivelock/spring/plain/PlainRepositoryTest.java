package io.reactivelock.spring.plain;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Has a package of its own, because the application scans it for repositories. */
@Tag("full")
class PlainRepositoryTest {
    @EnableAutoConfiguration
    static class Shop {}

    @Test
    void findsAPlainRepositoryBesideSpringDataRedis() {
        new ApplicationContextRunner()
                .withUserConfiguration(Shop.class)
                .withPropertyValues(
                        "spring.r2dbc.url=" + PostgresServer.shared().r2dbcUrl(), "reactive-lock.enabled=false")
                .run(context -> assertThat(context).hasSingleBean(Receipts.class));
    }
}
