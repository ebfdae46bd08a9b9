package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application with ShedLock's JDBC provider, which takes the steps of the page. */
@Tag("nightly")
class ShedLockSwitchTest {
    private static final String PAGE = "docs/coming-from.md";
    private static final String[] OWN = {
        "org.springframework.boot:spring-boot-starter-jdbc",
        "org.postgresql:postgresql",
        "net.javacrumbs.shedlock:shedlock-spring:7.12.0",
        "net.javacrumbs.shedlock:shedlock-provider-jdbc-template:7.12.0"
    };

    @BeforeAll
    static void resolve() throws IOException, MavenInvocationException {
        List<String> projects = new ArrayList<>();
        for (String boot : BootProject.VERSIONS) {
            BootProject.write(before(boot), boot, "", OWN);
            BootProject.write(after(boot), boot, Page.read(PAGE).block("xml", "starter-jdbc"), OWN);
            projects.addAll(List.of(before(boot), after(boot)));
        }
        UserProjects.resolve("shedlock", projects);
    }

    private static String before(String boot) {
        return "shedlock-" + boot;
    }

    private static String after(String boot) {
        return "page-shedlock-" + boot;
    }

    @ParameterizedTest
    @ValueSource(strings = {BootProject.BOOT_3, BootProject.BOOT_4})
    void addsNoNetworkLibraryAndNoDriver(String boot) throws IOException {
        List<String> added = new ArrayList<>(jars(after(boot)));
        added.removeAll(jars(before(boot)));
        System.out.println("Boot " + boot + " gets " + added.size() + " more jars: " + added);

        assertThat(jars(after(boot))).containsAll(jars(before(boot)));
        assertThat(added)
                .isNotEmpty()
                .allMatch(
                        jar -> jar.matches(
                                "(reactive-lock|fencing-guard|reactor-core|reactor-pool|reactive-streams|r2dbc-spi|jspecify|nanojson)-.*"));
    }

    private static List<String> jars(String project) throws IOException {
        return Stream.of(UserProjects.classPath(project).split(File.pathSeparator))
                .map(jar -> new File(jar).getName())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {BootProject.BOOT_3, BootProject.BOOT_4})
    void fencesTheJobAndRespectsOldInstancesUntilTheLastStep(String boot) throws Exception {
        assertThat(run(boot, ".alsoLock(old)")).contains("StaleTokenException", "Runs: [free]");
        assertThat(run(boot, "Provider.create(locks);"))
                .contains("StaleTokenException", "Runs: [free, with an old instance]");
    }

    private static String run(String boot, String partOfTheBean) throws Exception {
        Page page = Page.read(PAGE);
        Database database = Database.postgres();
        database.execute("""
                CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NOT NULL,
                    locked_at timestamp NOT NULL, locked_by varchar(255) NOT NULL);
                CREATE TABLE report (run text)""");
        String application = Files.readString(Path.of("src", "test", "pages", "shedlock.java"));
        return Program.of(after(boot))
                .source(
                        "Shop.java",
                        Page.replace(application, "// the bean of the page", page.block("java", partOfTheBean)))
                .run(
                        "shop.Shop",
                        "--reactive-lock.jdbc.reply-timeout=1m",
                        "--spring.datasource.url=" + database.url(),
                        "--spring.datasource.username=" + database.username(),
                        "--spring.datasource.password=" + database.password());
    }
}
