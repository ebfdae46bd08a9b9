package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.testservers.MySqlExtension;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** The guard for MySQL in an application that has neither the driver nor the SQL script for PostgreSQL. */
@Tag("full")
class WithoutPostgresTest {
    @RegisterExtension
    static final MySqlExtension SERVER = new MySqlExtension();

    @Test
    void guardAndOnceNeedNoPostgresDriverOrScript() throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!entry.contains("r2dbc-postgresql")) {
                path.add(Path.of(entry).toUri().toURL());
            }
        }
        try (URLClassLoader loader = new WithoutScript(path)) {
            Object highest = loader.loadClass(Program.class.getName())
                    .getMethod("run", String.class)
                    .invoke(null, SERVER.server().newDatabase().r2dbcMariadbUrl());

            assertThat(highest).isEqualTo(7L);
        }
    }

    private static final class WithoutScript extends URLClassLoader {
        WithoutScript(List<URL> path) {
            super(path.toArray(URL[]::new), getPlatformClassLoader());
        }

        @Override
        public @Nullable URL findResource(String name) {
            return name.endsWith("postgresql/fencing_guard.sql") ? null : super.findResource(name);
        }
    }

    /** A user's program, to be run in a separate class loader. */
    public static final class Program {
        private Program() {}

        public static long run(String url) {
            ConnectionFactory factory = ConnectionFactories.get(url);
            R2dbcFencingGuard guard = MySqlFencingGuard.create(factory);
            FencingToken token = new FencingToken(1, new Holder(1, 2));
            return guard.createSchema()
                    .then(guard.advance("item", token))
                    .then(guard.write("item", token, Mono::just))
                    .then(guard.update("item", token, "DELETE FROM fencing_guard_operation", it -> it))
                    .then(Once.create(factory, "shop").remember("id", connection -> Mono.just("result")))
                    .then(guard.fenceOff("item", 7))
                    .then(guard.highestToken("item"))
                    .blockOptional(PATIENCE)
                    .orElseThrow()
                    .value();
        }
    }
}
