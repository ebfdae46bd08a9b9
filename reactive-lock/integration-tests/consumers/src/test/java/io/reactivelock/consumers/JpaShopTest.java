package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Two instances of the shop in the page about blocking code, of which one is stopped in the middle of sales. With
 * {@code -Dreactivelock.long=true}, each Boot sells 1,000 units on each database.
 */
@Tag("nightly")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "stops a process with a signal")
class JpaShopTest {
    private static final boolean IS_LONG = Boolean.getBoolean("reactivelock.long");
    private static final int STOPS = IS_LONG ? 10 : 1;
    private static final int SALES_PER_STOP = IS_LONG ? 100 : 30;

    /** More than the stopped sale would write, so that its late write shows. */
    private static final int SALES_DURING_A_STOP = 3;

    private static final List<Project> PROJECTS = Stream.concat(
                    BootProject.VERSIONS.stream(), Stream.of(BootProject.PREVIOUS_BOOT))
            .flatMap(boot -> Stream.of(new Project(boot, true), new Project(boot, false)))
            .filter(project -> IS_LONG || project.isPostgres() != project.boot().equals(BootProject.BOOT_4))
            .toList();

    private record Project(String boot, boolean isPostgres) {
        String name() {
            return "page-jpa-" + boot + (isPostgres ? "-postgresql" : "-mariadb");
        }
    }

    @BeforeAll
    static void resolve() throws IOException, MavenInvocationException {
        for (Project project : PROJECTS) {
            BootProject.write(
                    project.name(),
                    project.boot(),
                    Page.read("docs/blocking.md").block("xml", "starter-jdbc"),
                    "org.springframework.boot:spring-boot-starter-web",
                    "org.springframework.boot:spring-boot-starter-data-jpa",
                    "org.springframework.boot:spring-boot-starter-actuator",
                    project.isPostgres() ? "org.postgresql:postgresql" : "org.mariadb.jdbc:mariadb-java-client");
        }
        UserProjects.resolve("jpa", PROJECTS.stream().map(Project::name).toList());
    }

    @TestFactory
    Stream<DynamicTest> losesNoUpdateWhileTheControlLosesSome() {
        return PROJECTS.stream().map(project -> dynamicTest(project.name(), () -> run(project)));
    }

    private static void run(Project project) throws Exception {
        Database database = project.isPostgres() ? Database.postgres() : Database.mariaDb();
        Program program = program(project, database);
        Path folder = UserProjects.folder(project.name());
        try (Instance stopped = new Instance(program, folder.resolve("stopped.txt"));
                Instance other = new Instance(program, folder.resolve("other.txt"))) {
            Shop shop = new Shop(stopped, stopped.awaitAddress(), other.awaitAddress());

            Sales fenced = shop.sell("/sales/apple");
            int stored = database.execute("SELECT sold FROM article WHERE sku = 'apple'");
            database.execute("INSERT INTO article VALUES ('pear', 0)");
            Sales control = shop.sell("/control/pear");
            int storedByControl = database.execute("SELECT sold FROM article WHERE sku = 'pear'");
            System.out.printf(
                    "%s: %s confirmed, %s unknown, %d stored; the control: %s confirmed, %d stored%n",
                    project.name(), fenced.confirmed, fenced.unknown, stored, control.confirmed, storedByControl);

            assertThat(stored).isBetween(fenced.confirmed.get(), fenced.confirmed.get() + fenced.unknown.get());
            assertThat(storedByControl).isLessThan(control.confirmed.get());
            assertThat(Instance.send("GET", shop.second.resolve("/actuator/health"))
                            .join()
                            .body())
                    .contains("\"db\":{", "\"reactiveLock\":{", "JdbcLockBackend")
                    .doesNotContainIgnoringCase("r2dbc", "redis");
        }
    }

    private static Program program(Project project, Database database) throws Exception {
        Page page = Page.read("docs/blocking.md");
        database.execute(page.block("sql", "CREATE TABLE article"));
        String settings = page.block("yaml", "spring.datasource:");
        settings = Page.replace(settings, "jdbc:postgresql://localhost:5432/shop", database.url());
        settings = Page.replace(settings, "username: shop", "username: " + database.username());
        settings = Page.replace(settings, "password: secret", "password: '" + database.password() + "'");

        return Program.of(project.name())
                .resource("application.yaml", settings)
                .resource("application.properties", """
                        server.address=127.0.0.1
                        server.port=0
                        management.endpoint.health.show-details=always
                        reactive-lock.defaults.lease-time=2s
                        reactive-lock.jdbc.reply-timeout=1m
                        spring.jpa.properties.hibernate.session_factory.statement_inspector=shop.Trial$Stop
                        """)
                .source("Shop.java", "package shop;\n" + page.block("java", "SpringApplication.run("))
                .source("Trial.java", Files.readString(Path.of("src", "test", "pages", "blocking.java")));
    }

    private static final class Sales {
        final AtomicInteger confirmed = new AtomicInteger();
        final AtomicInteger unknown = new AtomicInteger();

        /** Returns whether the sale is confirmed. Every other reply must be one of the problem details. */
        boolean count(HttpResponse<String> reply) {
            if (reply.body().equals("sold")) {
                confirmed.incrementAndGet();
                return true;
            }
            assertThat(reply.body()).contains("urn:reactive-lock:");
            if (reply.body().contains("outcome-unknown")) {
                unknown.incrementAndGet();
            }
            return false;
        }

        /** Repeats each sale until it is confirmed, with more requests at a time than a pool has connections. */
        void confirm(int units, URI... addresses) {
            Flux.range(0, units)
                    .flatMap(
                            unit -> Mono.fromFuture(() -> Instance.send("POST", addresses[unit % addresses.length]))
                                    .filter(this::count)
                                    .repeatWhenEmpty(failures -> failures),
                            24)
                    .blockLast(Instance.PATIENCE);
        }
    }

    private static final class Shop {
        private final Instance stopped;
        private final URI first;
        private final URI second;
        private int stops;

        Shop(Instance stopped, URI first, URI second) {
            this.stopped = stopped;
            this.first = first;
            this.second = second;
        }

        Sales sell(String path) throws IOException, InterruptedException {
            Sales sales = new Sales();
            for (int round = 0; round < STOPS; round++) {
                sales.confirm(SALES_PER_STOP - SALES_DURING_A_STOP, first.resolve(path), second.resolve(path));
                Instance.send("POST", first.resolve("/stop")).join();
                CompletableFuture<HttpResponse<String>> late = Instance.send("POST", first.resolve(path));
                stopped.awaitOutput("Stopped", ++stops);
                sales.confirm(SALES_DURING_A_STOP, second.resolve(path));
                stopped.resume();
                assertThat(sales.count(late.join()))
                        .as("the stopped sale is confirmed")
                        .isFalse();
            }
            return sales;
        }
    }
}
