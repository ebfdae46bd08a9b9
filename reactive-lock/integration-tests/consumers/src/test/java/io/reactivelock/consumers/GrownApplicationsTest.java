package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applications with routers, wrappers, caches and test slices, for each starter and each line of Spring Boot. They run the
 * tests of the auto-configuration's package {@code shapes} on the published jars, beside those in {@code
 * src/test/applications}.
 */
@Tag("nightly")
class GrownApplicationsTest {
    private static final Path OWN = Path.of("src", "test", "applications");
    private static final Path SHAPES = Release.checkout()
            .resolve("reactive-lock/spring-boot/autoconfigure/src/test/java/io/reactivelock/spring/shapes");
    private static final Path ENTITIES = SHAPES.resolveSibling("entities");
    private static final Path CORE = Release.checkout().resolve("reactive-lock/core/src/test/java/io/reactivelock");
    private static final String FLOWS =
            "EntityFlowsTest AllFlows AssociationFlows LoadFlows OverwriteFlows PropertyFlows"
                    + " TenantFlows UnprovenFlows ValueFlows Flow Model NativeUnit Rows Shop EnhancingClassLoader";
    private static final String BOOT = "org.springframework.boot:spring-boot-starter-";
    private static final String OURS = "io.reactivelock:%s:" + System.getProperty("consumers.version");

    record Project(String boot, boolean isJdbc) {
        boolean isBoot3() {
            return boot.equals(BootProject.BOOT_3);
        }

        String name(String kind) {
            return "grown-" + (isJdbc ? "jdbc-" : "r2dbc-") + boot + "-" + kind;
        }

        Stream<String> application() {
            return isJdbc
                    ? Stream.of(
                            BOOT + "data-jpa",
                            BOOT + "web",
                            BOOT + "actuator",
                            "org.postgresql:postgresql",
                            "com.h2database:h2")
                    : Stream.of(
                            BOOT + "data-r2dbc",
                            BOOT + "webflux",
                            BOOT + "actuator",
                            "org.postgresql:r2dbc-postgresql");
        }

        Stream<String> starter() {
            return Stream.of(OURS.formatted("reactive-lock-spring-boot-starter" + (isJdbc ? "-jdbc" : "")));
        }

        Stream<String> tests() {
            List<String> added = new ArrayList<>(List.of(
                    BOOT + "test",
                    "org.junit.platform:junit-platform-launcher",
                    OURS.formatted("reactive-lock-spring-boot-test"),
                    OURS.formatted("reactive-lock-test-servers")));
            if (isJdbc) {
                // The tests of the auto-configuration have the newest releases of these libraries.
                added.addAll(List.of(
                        "net.ttddyy:datasource-proxy:1.11.0",
                        "com.baomidou:dynamic-datasource-spring:4.5.0",
                        "org.mariadb.jdbc:mariadb-java-client",
                        "org.mybatis:mybatis:3.5.19",
                        "org.mybatis:mybatis-spring:" + (isBoot3() ? "3.0.5" : "4.0.0")));
            } else {
                // The tests prepare their databases over JDBC, and keep the locks there.
                added.addAll(List.of(
                        "io.r2dbc:r2dbc-proxy",
                        "org.postgresql:postgresql",
                        OURS.formatted("fencing-guard-jdbc"),
                        OURS.formatted("reactive-lock-postgresql")));
            }
            if (!isBoot3()) {
                added.addAll(
                        isJdbc
                                ? List.of(
                                        BOOT + "data-jpa-test",
                                        BOOT + "jdbc-test",
                                        BOOT + "webmvc-test",
                                        BOOT + "batch-jdbc")
                                : List.of(BOOT + "data-r2dbc-test", BOOT + "webflux-test"));
            }
            return added.stream();
        }

        List<Path> sources() {
            String shapes = isJdbc
                    ? "JdbcShop SharingSource JdbcShapesTest JdbcTransactionsTest SessionsTest RollbackTest"
                            + " DevelopmentTest"
                    : "R2dbcShop R2dbcShapesTest R2dbcTransactionsTest";
            String own = isJdbc ? "JdbcSlicesTest" + (isBoot3() ? "" : " BatchTest") : "R2dbcSlicesTest";
            return Stream.of(
                            files(CORE, "Waiting"),
                            files(SHAPES, "Site Applications " + shapes),
                            // The module's own build runs these flows on Hibernate 7.
                            isJdbc && isBoot3() ? files(ENTITIES, FLOWS) : Stream.<Path>empty(),
                            files(OWN, "Tests " + own))
                    .flatMap(each -> each)
                    .toList();
        }

        private static Stream<Path> files(Path folder, String names) {
            return Stream.of(names.split(" ", -1)).map(name -> folder.resolve(name + ".java"));
        }
    }

    static List<Project> projects() {
        return BootProject.VERSIONS.stream()
                .flatMap(boot -> Stream.of(new Project(boot, true), new Project(boot, false)))
                .toList();
    }

    @BeforeAll
    static void resolve() throws IOException, MavenInvocationException {
        List<String> names = new ArrayList<>();
        for (Project project : projects()) {
            Map<String, Stream<String>> kinds = Map.of(
                    "bare", project.application(),
                    "alone", Stream.concat(project.application(), project.starter()),
                    "tests",
                            Stream.of(project.application(), project.starter(), project.tests())
                                    .flatMap(each -> each));
            for (Map.Entry<String, Stream<String>> kind : kinds.entrySet()) {
                names.add(project.name(kind.getKey()));
                BootProject.write(
                        project.name(kind.getKey()),
                        project.boot(),
                        "",
                        kind.getValue().toArray(String[]::new));
            }
        }
        UserProjects.resolve("grown", names);
    }

    @ParameterizedTest
    @MethodSource("projects")
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void theShapesAndTheSlicesPass(Project project) throws Exception {
        Map<String, String> sources = new LinkedHashMap<>();
        for (Path file : project.sources()) {
            String code = Files.readString(file);
            sources.put(file.getFileName().toString(), project.isBoot3() ? onBoot3(code) : code);
        }

        String output = Program.of(project.name("tests"))
                .sources(sources)
                .patience(Duration.ofMinutes(15))
                .run("shop.Tests");

        System.out.println(project + ": " + output.substring(output.lastIndexOf("passed ")));
        assertThat(output).containsPattern("passed [1-9]\\d+, failed 0");
    }

    /** Boot 4 has moved the annotation of each slice to the module of its technology. */
    private static String onBoot3(String code) {
        String old = "org.springframework.boot.test.autoconfigure.";
        return code.replace("org.springframework.boot.data.jpa.test.autoconfigure.", old + "orm.jpa.")
                .replace("org.springframework.boot.data.r2dbc.test.autoconfigure.", old + "data.r2dbc.")
                .replace("org.springframework.boot.jdbc.test.autoconfigure.", old + "jdbc.")
                .replace("org.springframework.boot.webmvc.test.autoconfigure.", old + "web.servlet.")
                .replace("org.springframework.boot.webflux.test.autoconfigure.", old + "web.reactive.")
                .replace("orm.jpa.hibernate.", "orm.hibernate5.");
    }

    @ParameterizedTest
    @MethodSource("projects")
    void theDependencyAloneTakesNothingAway(Project project) throws Exception {
        List<String> without = facts(project, "bare");

        assertThat(without)
                .contains("fact health UP")
                .anyMatch(fact -> fact.matches("fact meter (jdbc|r2dbc).*(active|acquired)"));
        List<String> with = facts(project, "alone");
        assertThat(without)
                .filteredOn(fact -> !with.contains(fact))
                .map(fact -> fact.replaceFirst("^fact bean (\\S+) .*", "$1"))
                .isSubsetOf(BootProject.WRAPPED_BEANS);
    }

    private static List<String> facts(Project project, String kind) throws IOException, InterruptedException {
        return Program.of(project.name(kind))
                .source("Inventory.java", Files.readString(OWN.resolve("Inventory.java")))
                .run(
                        "shop.Inventory",
                        project.isJdbc()
                                ? "--jdbc"
                                : "--spring.r2dbc.url="
                                        + PostgresServer.shared().r2dbcUrl())
                .lines()
                .filter(line -> line.startsWith("fact "))
                .toList();
    }
}
