package variants;

import io.quarkus.builder.Version;
import io.quarkus.maven.dependency.Dependency;
import io.quarkus.test.QuarkusUnitTest;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;

/** Builds an application that has only ArC and the given extensions, so that a test also finds an unwanted need. */
final class Applications {
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private Applications() {}

    /** The test class and its nested classes are the application. */
    static QuarkusUnitTest with(String... extensions) {
        return with(List.of(), extensions);
    }

    static QuarkusUnitTest with(List<Class<?>> beans, String... extensions) {
        return new QuarkusUnitTest()
                .withApplicationRoot(jar -> jar.addClasses(Applications.class, DatabaseOnly.class)
                        .addClasses(beans.toArray(Class<?>[]::new)))
                .overrideConfigKey("reactive-lock.defaults.wait-time", "2m")
                .setLogRecordPredicate(log -> log.getLevel().intValue() >= Level.WARNING.intValue())
                .setForcedDependencies(Stream.of(extensions)
                        .map(name -> Dependency.of("io.quarkus", "quarkus-" + name, Version.getVersion()))
                        .toList());
    }

    static String text(List<LogRecord> logs) {
        return logs.stream().map(new SimpleFormatter()::formatMessage).collect(Collectors.joining("\n"));
    }

    static String query(DataSource pool, String sql) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return rows.next() ? rows.getString(1) : null;
        }
    }
}
