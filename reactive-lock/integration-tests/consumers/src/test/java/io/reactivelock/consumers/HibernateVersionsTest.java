package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compiles the starter's entity flows against each line of Hibernate, and runs them on the same published jars. */
@Tag("nightly")
class HibernateVersionsTest {
    private static final String HIBERNATE_8 = "8.0.0.CR2";
    private static final String JPA_4 = "4.0.0-M8";

    private static final Path FLOWS =
            Path.of("../../spring-boot/autoconfigure/src/test/java/io/reactivelock/spring/entities");
    private static final List<Path> OTHER_SOURCES = List.of(
            Path.of("src/test/applications/EntityFlows.java"),
            Path.of("../../core/src/test/java/io/reactivelock/Waiting.java"));

    @BeforeAll
    static void resolve() throws IOException, MavenInvocationException {
        write("6.6", BootProject.BOOT_3, "org.hibernate.orm:hibernate-jcache");
        write("7.4", BootProject.BOOT_4, "org.hibernate.orm:hibernate-jcache");
        write(
                "8",
                BootProject.BOOT_4,
                "org.hibernate.orm:hibernate-jcache:" + HIBERNATE_8,
                "org.hibernate.orm:hibernate-core:" + HIBERNATE_8,
                "jakarta.persistence:jakarta.persistence-api:" + JPA_4);
        UserProjects.resolve("hibernate", List.of("hibernate-6.6", "hibernate-7.4", "hibernate-8"));
    }

    private static void write(String line, String boot, String... hibernate) throws IOException {
        BootProject.write(
                "hibernate-" + line,
                boot,
                BootProject.dependencies(hibernate),
                "org.springframework.boot:spring-boot-starter-data-jpa",
                "org.postgresql:postgresql",
                "com.fasterxml.jackson.core:jackson-databind",
                "com.github.ben-manes.caffeine:jcache",
                "org.junit.jupiter:junit-jupiter-api",
                "org.assertj:assertj-core",
                "org.awaitility:awaitility",
                "io.reactivelock:reactive-lock-spring-boot-starter-jdbc:" + System.getProperty("consumers.version"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"6.6", "7.4", "8"})
    void passesTheEntityFlows(String line) throws Exception {
        Map<String, String> sources = sources();
        if (line.equals("6.6")) { // Spring 6 has its native support in another package
            sources.replaceAll((_, code) -> code.replace("orm.jpa.hibernate.", "orm.hibernate5."));
        }

        String output = Program.of("hibernate-" + line)
                .sources(sources)
                .patience(Duration.ofMinutes(10))
                .run("io.reactivelock.spring.entities.EntityFlows", newDatabase(), newDatabase());

        assertThat(output).contains("\n0 flows failed on Hibernate " + line + ".");
    }

    private static Map<String, String> sources() throws IOException {
        Map<String, String> sources = new HashMap<>();
        try (Stream<Path> flows = Files.list(FLOWS)) {
            for (Path file : Stream.concat(flows, OTHER_SOURCES.stream()).toList()) {
                String name = file.getFileName().toString();
                if (!name.endsWith("Test.java") && !name.equals("EnhancingClassLoader.java")) {
                    sources.put(name, Files.readString(file));
                }
            }
        }
        return sources;
    }

    private static String newDatabase() throws SQLException {
        PostgresServer server = PostgresServer.shared();
        String name = "shop_" + UUID.randomUUID().toString().replace("-", "");
        Database.postgres().execute("CREATE DATABASE " + name);
        return "jdbc:postgresql://%s:%d/%s?user=%s&password=%s"
                .formatted(server.host(), server.port(), name, server.username(), server.password());
    }
}
