package io.reactivelock.consumers;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * An application with the dependencies, the settings and the first example of the page about Spring Boot.
 *
 * @param boot the version of Spring Boot
 */
record SpringProject(String boot) {
    /** One release of each supported line. */
    static final List<SpringProject> ALL = List.of(
            new SpringProject(BootProject.BOOT_4),
            new SpringProject(BootProject.PREVIOUS_BOOT),
            new SpringProject("4.0.9"),
            new SpringProject(BootProject.BOOT_3));

    private static final String PAGE = "docs/spring.md";
    private static final Path TRIAL = Path.of("src", "test", "pages", "spring.java");

    String name() {
        return "page-spring-" + boot;
    }

    void write() throws IOException {
        String parts = Page.read(PAGE)
                .block("xml", "<artifactId>reactive-lock-spring-boot-starter</artifactId>")
                // the page says so below its block
                .replaceFirst("(?m)^</dependencies>$", """
                      <dependency>
                        <groupId>org.springframework.boot</groupId>
                        <artifactId>spring-boot-starter-data-r2dbc</artifactId>
                      </dependency>
                    </dependencies>
                    """);
        UserProjects.write(name(), """
            <parent>
              <groupId>org.springframework.boot</groupId>
              <artifactId>spring-boot-starter-parent</artifactId>
              <version>%s</version>
            </parent>
            """.formatted(boot) + parts);
    }

    /** Runs the application and returns its output. */
    String run() throws IOException, InterruptedException {
        Page page = Page.read(PAGE);
        PostgresServer postgres = PostgresServer.shared();
        String settings = page.block("yaml", "data.redis.url:");
        settings = Page.replace(
                settings, "redis://localhost:6379", RedisServer.shared().uri());
        settings = Page.replace(settings, "r2dbc:postgresql://localhost:5432/shop", postgres.r2dbcUrl());
        settings = Page.replace(settings, "username: shop", "username: " + postgres.username());
        settings = Page.replace(settings, "password: secret", "password: '" + postgres.password() + "'");
        return Program.of(name())
                .resource("application.yaml", settings)
                .resource("application.properties", "spring.sql.init.mode=always")
                .resource("schema.sql", "DROP TABLE IF EXISTS item CASCADE;\n" + page.block("sql", "CREATE TABLE item"))
                .source("Shop.java", "package shop;\n" + page.block("java", "void main("))
                .source("Trial.java", Files.readString(TRIAL))
                .run("shop.Shop");
    }
}
