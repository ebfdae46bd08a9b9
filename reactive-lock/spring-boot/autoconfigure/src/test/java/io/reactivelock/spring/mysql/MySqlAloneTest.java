package io.reactivelock.spring.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.spring.mysql.MySqlShop.Checkout;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** A filtering class loader would let our classes link to the driver, so this test loads all classes again. */
@DisplayName("An application on MySQL or MariaDB without r2dbc-postgresql")
@Tag("nightly")
class MySqlAloneTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Test
    @DisplayName("starts, commits a fenced sale, and rolls back a failed one")
    void commitsAFencedSaleAndRollsBackAFailedOne() throws Exception {
        MySqlDatabase database = MYSQL.server().newDatabase();
        database.execute(
                "CREATE TABLE item (sku varchar(40) PRIMARY KEY, units int NOT NULL)",
                "INSERT INTO item VALUES ('a', 20)");
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!entry.matches(".*(r2dbc-|reactive-lock-|backends.)postgresql.*")) {
                path.add(Path.of(entry).toUri().toURL());
            }
        }
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            assertThat(List.of(
                            "io.r2dbc.postgresql.api.PostgresqlConnection",
                            "io.reactivelock.postgresql.PostgresLockBackend"))
                    .noneMatch(name -> ClassUtils.isPresent(name, loader));
            Thread.currentThread().setContextClassLoader(loader);

            loader.loadClass(Sales.class.getName())
                    .getMethod("run", String.class)
                    .invoke(null, database.r2dbcMariadbUrl());
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }

        assertThat(database.execute("SELECT units FROM item")).containsExactly("19");
    }

    /** A user's program, for a class loader of its own. */
    public static final class Sales {

        private Sales() {}

        /** Starts the shop, sells one unit, and fails after a second sale. */
        public static void run(String url) {
            try (ConfigurableApplicationContext application = MySqlShop.start(
                    url,
                    // a hook would run after the class loader has closed
                    "spring.main.register-shutdown-hook=false",
                    "logging.register-shutdown-hook=false")) {
                Checkout checkout = application.getBean(Checkout.class);
                checkout.sell("a").block(PATIENCE);
                Mono<?> failing = checkout.inTransaction(
                        "a",
                        () -> application
                                .getBean(MySqlShop.Shelf.class)
                                .save(new MySqlShop.Item("a", 0))
                                .then(Mono.error(new ArithmeticException())));
                assertThatThrownBy(() -> failing.block(PATIENCE)).isInstanceOf(ArithmeticException.class);
            }
        }
    }
}
