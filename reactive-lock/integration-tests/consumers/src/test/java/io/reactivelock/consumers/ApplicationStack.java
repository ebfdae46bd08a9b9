package io.reactivelock.consumers;

import io.reactivelock.releases.Release;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The applications in one folder of {@code src/test/ordinary}, which have the same dependencies. They share a JVM in
 * each variant, because a further application starts in a fraction of the first one's time.
 */
@SuppressWarnings("ImmutableEnumChecker") // the list is immutable
enum ApplicationStack {
    JPA(
            "reactive-lock-spring-boot-starter-jdbc",
            "org.springframework.boot:spring-boot-starter-webmvc",
            "org.springframework.boot:spring-boot-starter-data-jpa",
            // for the entity flows
            "org.assertj:assertj-core",
            "org.awaitility:awaitility"),
    JDBC(
            "reactive-lock-spring-boot-starter-jdbc",
            "org.springframework.boot:spring-boot-starter-webmvc",
            "org.springframework.boot:spring-boot-starter-jdbc",
            "org.springframework.boot:spring-boot-starter-cache",
            "org.springframework.boot:spring-boot-starter-flyway",
            "org.flywaydb:flyway-database-postgresql",
            "com.github.ben-manes.caffeine:caffeine",
            "org.apache.commons:commons-dbcp2"),
    WEBFLUX(
            "reactive-lock-spring-boot-starter",
            "org.springframework.boot:spring-boot-starter-webflux",
            "org.springframework.boot:spring-boot-starter-data-r2dbc",
            "org.springframework.boot:spring-boot-starter-cache",
            "org.postgresql:r2dbc-postgresql",
            "com.github.ben-manes.caffeine:caffeine");

    enum Variant {
        WITHOUT_STARTER,
        WITH_STARTER,
        WITH_LOCKED
    }

    private static final Path SOURCES = Path.of("src", "test", "ordinary");
    private static final Path FLOWS = Release.checkout()
            .resolve("reactive-lock/spring-boot/autoconfigure/src/test/java/io/reactivelock/spring/entities");
    private static final Path WAITING =
            Release.checkout().resolve("reactive-lock/core/src/test/java/io/reactivelock/Waiting.java");

    private static final String SETTINGS = """
            server.address=127.0.0.1
            server.port=0
            logging.level.root=warn
            spring.main.banner-mode=off
            spring.web.error.include-message=always
            spring.jpa.open-in-view=true
            spring.flyway.enabled=false
            """;

    /** The times only keep a busy machine from failing a call. */
    private static final String LOCK_SETTINGS = """
            spring.main.sources=shop.GrantCounter
            reactive-lock.defaults.lease-time=10m
            reactive-lock.defaults.wait-time=2m
            """;

    private final String starter;
    private final List<String> dependencies;

    ApplicationStack(String starter, String... dependencies) {
        this.starter = starter;
        this.dependencies = List.of(dependencies);
    }

    /** Returns the simple names of the applications. */
    List<String> applications() throws IOException {
        return files(folder()).stream().map(ApplicationStack::className).toList();
    }

    /** Writes the pom of a variant, and returns the name of its project. */
    String writeProject(Variant variant) throws IOException {
        List<String> all = new ArrayList<>(dependencies);
        all.add("org.postgresql:postgresql");
        if (variant != Variant.WITHOUT_STARTER) {
            all.add("io.reactivelock:" + starter + ":" + System.getProperty("consumers.version"));
        }
        BootProject.write(project(variant), BootProject.BOOT_4, "", all.toArray(String[]::new));
        return project(variant);
    }

    /**
     * Compiles the applications. The variants without {@code @Locked} have the same classes, and differ only in their
     * libraries.
     */
    Map<Variant, Program> compile() throws IOException {
        String settings = this == WEBFLUX
                ? SETTINGS + "spring.data.redis.url=" + RedisServer.shared().uri() + "\n"
                : SETTINGS;
        String lockSettings = this == WEBFLUX ? LOCK_SETTINGS : LOCK_SETTINGS + "reactive-lock.jdbc.reply-timeout=2m\n";
        Map<String, String> locked = new HashMap<>();
        Map<String, String> unlocked = new HashMap<>();
        for (Path file : sources()) {
            String code = Files.readString(file);
            locked.put(file.getFileName().toString(), code);
            unlocked.put(file.getFileName().toString(), code.replaceAll("(?m)^ *@Locked\\(.*\\)$", ""));
        }
        Program plain = Program.of(project(Variant.WITH_STARTER))
                .sources(unlocked)
                .resource("application.properties", settings);
        return Map.of(
                Variant.WITHOUT_STARTER,
                plain.movedTo(project(Variant.WITHOUT_STARTER)),
                Variant.WITH_STARTER,
                plain,
                Variant.WITH_LOCKED,
                Program.of(project(Variant.WITH_LOCKED))
                        .sources(locked)
                        .resource("application.properties", settings + lockSettings));
    }

    /** Runs all applications, each of which writes its {@link Observations} into the folder. */
    void run(Program program, Path observations) throws IOException, InterruptedException {
        List<String> arguments =
                new ArrayList<>(List.of(Files.createDirectories(observations).toString()));
        for (Path file : files(folder())) {
            arguments.add(Files.readString(file).replaceFirst("(?s)package ([\\w.]+);.*", "$1.") + className(file));
        }
        PostgresServer postgres = PostgresServer.shared();
        program.environment(Map.of(
                        "PGHOST", postgres.host(),
                        "PGPORT", String.valueOf(postgres.port()),
                        "PGDATABASE", postgres.database(),
                        "PGUSER", postgres.username(),
                        "PGPASSWORD", postgres.password()))
                .patience(Duration.ofMinutes(10))
                .run("shop.Main", arguments.toArray(String[]::new));
    }

    String project(Variant variant) {
        return ("ordinary-" + this + "-" + variant).toLowerCase(Locale.ROOT);
    }

    private Path folder() {
        return SOURCES.resolve(name().toLowerCase(Locale.ROOT));
    }

    private List<Path> sources() throws IOException {
        List<Path> sources = new ArrayList<>(files(SOURCES));
        sources.addAll(files(folder()));
        if (this == JPA) {
            sources.add(WAITING);
            Stream.of("AssociationFlows", "PropertyFlows", "Flow", "Model", "Rows", "Shop")
                    .forEach(name -> sources.add(FLOWS.resolve(name + ".java")));
        }
        return sources;
    }

    private static List<Path> files(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.toString().endsWith(".java"))
                    .sorted()
                    .toList();
        }
    }

    private static String className(Path file) {
        return file.getFileName().toString().replace(".java", "");
    }
}
