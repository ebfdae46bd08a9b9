package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.util.List;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests applications on older framework versions than this build uses. */
@Tag("nightly")
class OtherVersionsTest {
    private static final String OLD_BOOT = "boot-3.4";
    private static final String JDBC_WITH_REDIS = "boot-3.5-jdbc-with-redis";
    private static final String WITHOUT_STARTER = "boot-3.5-without-starter";
    private static final String OLD_VERTX = "vertx-4";
    private static final String VERSION = System.getProperty("consumers.version");
    private static final String APPLICATION = """
            package shop;

            @org.springframework.boot.autoconfigure.SpringBootApplication
            public class Shop {
                public static void main(String[] arguments) {
                    try (var context = org.springframework.boot.SpringApplication.run(Shop.class, arguments)) {
                        context.getBean(javax.sql.DataSource.class);
                        System.out.println(context.getBean(io.reactivelock.spi.LockBackend.class).getClass());
                    }
                }
            }
            """;

    @BeforeAll
    static void resolve() throws IOException, MavenInvocationException {
        BootProject.write(OLD_BOOT, "3.4.13", "", "io.reactivelock:reactive-lock-spring-boot-starter-jdbc:" + VERSION);
        BootProject.write(
                JDBC_WITH_REDIS,
                BootProject.BOOT_3,
                "",
                "org.springframework.boot:spring-boot-starter-jdbc",
                "org.postgresql:postgresql",
                "io.reactivelock:reactive-lock-spring-boot-starter:" + VERSION,
                "io.reactivelock:fencing-guard-jdbc:" + VERSION);
        BootProject.write(
                WITHOUT_STARTER,
                BootProject.BOOT_3,
                "",
                "io.reactivelock:fencing-guard:" + VERSION,
                "io.reactivelock:reactive-lock-postgresql:" + VERSION,
                "org.postgresql:r2dbc-postgresql");
        String vertx = BootProject.dependencies(
                "io.vertx:vertx-core:4.5.27",
                "io.vertx:vertx-pg-client:4.5.27",
                "io.vertx:vertx-sql-client:4.5.27",
                "io.reactivelock:vertx-adapter-pg-guard:" + VERSION);
        UserProjects.write(OLD_VERTX, "<dependencies>" + vertx + "</dependencies>");
        UserProjects.resolve("versions", List.of(OLD_BOOT, JDBC_WITH_REDIS, WITHOUT_STARTER, OLD_VERTX));
    }

    @Test
    void anUnsupportedBootFailsAtTheStart() throws IOException {
        Program program = Program.of(OLD_BOOT).source("Shop.java", APPLICATION);

        assertThatThrownBy(() -> program.run("shop.Shop"))
                .hasMessageContaining("supports Spring Boot 3.5 and 4, but the application runs on 3.4.13");
    }

    @Test
    void theStarterForRedisLeavesBoot3ItsDataSource() throws Exception {
        Database database = Database.postgres();

        assertThat(Program.of(JDBC_WITH_REDIS)
                        .source("Shop.java", APPLICATION)
                        .run(
                                "shop.Shop",
                                "--spring.data.redis.url="
                                        + RedisServer.shared().uri(),
                                "--spring.datasource.url=" + database.url(),
                                "--spring.datasource.username=" + database.username(),
                                "--spring.datasource.password=" + database.password()))
                .contains("class io.reactivelock.redis.RedisLockBackend");
    }

    /** With two versions, the order of the class path decides whether a password login works. */
    @ParameterizedTest
    @ValueSource(strings = {JDBC_WITH_REDIS, WITHOUT_STARTER})
    void addsNoSecondScramClientToBoot3(String project) throws Exception {
        String program = """
                class Scram {
                    public static void main(String[] arguments) {
                        String client = "com/ongres/scram/client/ScramClient.class";
                        System.out.println("copies: " + Scram.class.getClassLoader().resources(client).count());
                    }
                }
                """;

        assertThat(Program.of(project).source("Scram.java", program).run("Scram"))
                .contains("copies: 1");
    }

    @Test
    void eachFactoryForVertxNamesTheVersionThatItNeeds() throws Exception {
        String program = """
                import io.reactivelock.pgguard.*;
                import io.reactivelock.vertx.*;

                class Main {
                    public static void main(String[] arguments) {
                        for (Runnable create : java.util.List.<Runnable>of(
                                () -> VertxLockClient.create(null, (io.reactivelock.LockClient) null),
                                () -> VertxFencingGuard.create(null),
                                () -> VertxOnce.create(null, "orders"))) {
                            try {
                                create.run();
                            } catch (IllegalStateException e) {
                                System.out.println(e.getMessage());
                            }
                        }
                    }
                }
                """;

        assertThat(Program.of(OLD_VERTX)
                        .source("Main.java", program)
                        .run("Main")
                        .lines())
                .hasSize(3)
                .allMatch(line -> line.startsWith("this adapter needs Vert.x 5"));
    }
}
