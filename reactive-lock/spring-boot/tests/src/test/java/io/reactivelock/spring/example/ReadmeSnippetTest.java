package io.reactivelock.spring.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Runs the README's method, job and settings unchanged, in an otherwise empty application. */
@DisplayName("The README's lines for Spring Boot")
@Tag("full")
class ReadmeSnippetTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String SKU = "readme-" + ProcessHandle.current().pid();

    /** The code that a reader adds: imports, an application, a service, a repository and an entity. */
    private static final String AROUND = """
        package readme;
        import io.reactivelock.spring.Locked;
        import org.springframework.beans.factory.annotation.Autowired;
        import org.springframework.boot.autoconfigure.SpringBootApplication;
        import org.springframework.data.annotation.Id;
        import org.springframework.data.r2dbc.repository.R2dbcRepository;
        import org.springframework.data.relational.core.mapping.Table;
        import org.springframework.scheduling.annotation.EnableScheduling;
        import org.springframework.scheduling.annotation.Scheduled;
        import org.springframework.stereotype.Service;
        import org.springframework.transaction.annotation.Transactional;
        import reactor.core.publisher.Mono;

        @SpringBootApplication
        @EnableScheduling
        class Application {}

        @Service
        class Checkout {
            @Autowired Shelf shelf;
            // the methods of the page
        }

        interface Shelf extends R2dbcRepository<Item, String> {}

        @Table("readme_item")
        record Item(@Id String sku, int units) {
            boolean inStock() {
                return units > 0;
            }

            Item sold() {
                return new Item(sku, units - 1);
            }
        }
        """;

    @Test
    @DisplayName("sell exactly the stock, and run the job")
    void sellExactlyTheStockAndRunTheJob(@TempDir Path classes) throws Exception {
        String methods = snippet("java", "@Transactional") + snippet("java", "@Scheduled");
        compile(AROUND.replace("// the methods of the page", methods), classes);
        Path settings = Files.writeString(classes.resolve("readme.yaml"), snippet("yaml", "spring.r2dbc.url"));
        DatabaseClient database = DatabaseClient.create(
                ConnectionFactories.get(PostgresServer.shared().r2dbcUrl()));
        database.sql("DROP TABLE IF EXISTS readme_item CASCADE")
                .then()
                .then(database.sql("CREATE TABLE readme_item (sku text PRIMARY KEY, units int NOT NULL)")
                        .then())
                .then(database.sql("INSERT INTO readme_item VALUES ('" + SKU + "', 10)")
                        .then())
                .block(PATIENCE);
        try (URLClassLoader loader = new URLClassLoader(
                        new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
                ConfigurableApplicationContext context = start(loader, settings)) {
            Object checkout = context.getBean(loader.loadClass("readme.Checkout"));
            AtomicInteger sold = new AtomicInteger();

            Flux.range(0, 25)
                    .flatMap(buyer -> call(checkout, "sell", SKU), 25)
                    .doOnNext(item -> sold.incrementAndGet())
                    .blockLast(PATIENCE);

            assertThat(sold).hasValue(10);
            assertThat(one(database, "SELECT units FROM readme_item WHERE sku = '" + SKU + "'"))
                    .isZero();
            assertThat(one(database, "SELECT count(*) FROM fencing_guard WHERE resource = 'item:" + SKU + "'"))
                    .as("the storage knows the token of the lock")
                    .isOne();

            call(checkout, "report").block(PATIENCE);

            LockedJob report = LockedJob.create(context.getBean(LockClient.class), LockRequest.of("job:report"), SKU);
            assertThat(report.lastRun().map(JobRun::outcome).block(PATIENCE)).isEqualTo(JobRun.Outcome.SUCCEEDED);
        }
    }

    private static long one(DatabaseClient database, String sql) {
        return Objects.requireNonNull(database.sql(sql)
                .map(row -> Objects.requireNonNull(row.get(0, Long.class)))
                .one()
                .block(PATIENCE));
    }

    private static Mono<?> call(Object checkout, String name, Object... arguments) {
        try {
            Class<?>[] types = Stream.of(arguments).map(Object::getClass).toArray(Class<?>[]::new);
            Method method = checkout.getClass().getSuperclass().getDeclaredMethod(name, types);
            method.setAccessible(true);
            return (Mono<?>) method.invoke(checkout, arguments);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot call " + name, e);
        }
    }

    /** Returns the first block of a language that contains a text. */
    private static String snippet(String language, String part) throws IOException {
        return Pattern.compile("(?s)```" + language + "(.*?)```")
                .matcher(Files.readString(Path.of("../../../README.md")))
                .results()
                .map(block -> block.group(1))
                .filter(code -> code.contains(part))
                .findFirst()
                .orElseThrow();
    }

    private static void compile(String code, Path classes) {
        JavaFileObject source =
                new SimpleJavaFileObject(URI.create("page:///Readme.java"), JavaFileObject.Kind.SOURCE) {
                    @Override
                    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                        return code;
                    }
                };
        StringWriter output = new StringWriter();
        boolean compiled = ToolProvider.getSystemJavaCompiler()
                .getTask(
                        output,
                        null,
                        null,
                        List.of("-parameters", "-proc:none", "-d", classes.toString()),
                        null,
                        List.of(source))
                .call();
        assertThat(compiled).as(output.toString()).isTrue();
    }

    private static ConfigurableApplicationContext start(ClassLoader loader, Path settings)
            throws ClassNotFoundException {
        PostgresServer postgres = PostgresServer.shared();
        return new SpringApplicationBuilder(loader.loadClass("readme.Application"))
                .resourceLoader(new DefaultResourceLoader(loader))
                .web(WebApplicationType.NONE)
                .run(
                        "--spring.config.location=" + settings.toUri(),
                        "--spring.data.redis.url=" + RedisServer.shared().uri(),
                        "--spring.r2dbc.url=" + postgres.r2dbcUrl(),
                        "--spring.r2dbc.username=" + postgres.username(),
                        "--spring.r2dbc.password=" + postgres.password());
    }
}
