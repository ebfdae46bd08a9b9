package io.reactivelock.pgguard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.r2dbc.GaleraContract;
import io.reactivelock.testservers.MySqlExtension;
import io.vertx.core.Vertx;
import io.vertx.mysqlclient.MySQLBuilder;
import io.vertx.sqlclient.Tuple;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The guard on the default MySQL or MariaDB server. */
@Tag("nightly")
class VertxMySqlGuardTest extends VertxOnMySql {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    VertxMySqlGuardTest() {
        super(MYSQL);
    }

    @Test
    @DisplayName("The guard works without the PostgreSQL client and without R2DBC on the class path")
    void needsNoOtherClient() throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!entry.contains("vertx-pg-client") && !entry.contains("r2dbc") && !entry.contains("scram")) {
                path.add(Path.of(entry).toUri().toURL());
            }
        }
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            assertThatThrownBy(() -> loader.loadClass("io.vertx.pgclient.PgConnection"))
                    .isInstanceOf(ClassNotFoundException.class);
            Thread.currentThread().setContextClassLoader(loader); // Vert.x finds its services there

            Object rows = loader.loadClass(Alone.class.getName())
                    .getMethod("run", String.class)
                    .invoke(null, pair().database().user().vertxUri());

            assertThat(rows).isEqualTo(1L);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    @Nested
    class OnGalera extends GaleraContract {
        OnGalera() {
            super(pair());
        }
    }

    /** A user's program, to be run in a separate class loader. */
    public static final class Alone {
        private Alone() {}

        public static long run(String uri) {
            Vertx vertx = Vertx.vertx();
            try {
                VertxFencingGuard guard = VertxFencingGuard.create(
                        MySQLBuilder.pool().connectingTo(uri).using(vertx).build());
                FencingToken token = new FencingToken(1, new Holder(1, 2));
                return guard.createSchema()
                        .compose(done -> guard.advance("alone", token))
                        .compose(done -> guard.update(
                                "alone", token, "INSERT INTO log (resource) VALUES (?)", Tuple.of("alone")))
                        .await();
            } finally {
                vertx.close().await();
            }
        }
    }
}
