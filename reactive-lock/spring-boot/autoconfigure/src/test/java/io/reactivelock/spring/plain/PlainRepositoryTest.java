package io.reactivelock.spring.plain;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Has a package of its own, because the application scans it for repositories. */
@Tag("full")
class PlainRepositoryTest {
    @EnableAutoConfiguration
    static class Shop {}

    /** Hides the registration of a third store, which only the other tests need. */
    private static final class WithoutSpringDataJdbc extends ClassLoader {
        WithoutSpringDataJdbc() {
            super(PlainRepositoryTest.class.getClassLoader());
        }

        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            List<URL> resources = Collections.list(super.getResources(name));
            resources.removeIf(url -> url.getPath().contains("/spring-data-jdbc-"));
            return Collections.enumeration(resources);
        }
    }

    @Test
    void findsAPlainRepositoryBesideSpringDataRedis() {
        new ApplicationContextRunner()
                .withClassLoader(new WithoutSpringDataJdbc())
                .withUserConfiguration(Shop.class)
                .withPropertyValues(
                        "spring.r2dbc.url=" + PostgresServer.shared().r2dbcUrl(), "reactive-lock.enabled=false")
                .run(context -> assertThat(context).hasSingleBean(Receipts.class));
    }
}
