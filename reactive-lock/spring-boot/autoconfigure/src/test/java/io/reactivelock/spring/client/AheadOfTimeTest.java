package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplicationAotProcessor;
import org.springframework.context.aot.AbstractAotProcessor.Settings;

/**
 * Runs an application whose beans were generated ahead of time, as Boot's plugins do. The test builds no native image.
 */
@DisplayName("Ahead of time")
@Tag("nightly")
class AheadOfTimeTest {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @TempDir
    Path folder;

    @Test
    @DisplayName("the beans of locks and guard are generated, and run")
    void generatesBeansThatRun() throws IOException, InterruptedException {
        Path sources = folder.resolve("sources");
        Path resources = folder.resolve("resources");
        Path classes = folder.resolve("classes");
        String[] arguments = {
            "--spring.main.web-application-type=none",
            "--spring.data.redis.url=" + RedisServer.shared().uri(),
            "--spring.r2dbc.url=r2dbc:postgresql://nobody@localhost:1/shop",
            "--reactive-lock.key-prefix=t" + UUID.randomUUID(),
            "--reactive-lock.profiles.payments.lease-time=7m"
        };

        new SpringApplicationAotProcessor(
                        PreparedApplication.class,
                        Settings.builder()
                                .sourceOutput(sources)
                                .resourceOutput(resources)
                                .classOutput(classes)
                                .groupId("io.reactivelock")
                                .artifactId("prepared")
                                .build(),
                        arguments)
                .process();

        compile(sources, classes);
        assertThat(run(classes, arguments))
                .contains("Starting AOT-processed PreparedApplication", "held for PT7M: true");
    }

    private static void compile(Path sources, Path classes) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (var files = compiler.getStandardFileManager(null, null, null);
                Stream<Path> walk = Files.walk(sources)) {
            List<Path> generated =
                    walk.filter(it -> it.toString().endsWith(".java")).toList();
            StringWriter output = new StringWriter();
            List<String> options = List.of(
                    "-proc:none",
                    "-nowarn",
                    "-classpath",
                    CLASS_PATH + separator() + classes,
                    "-d",
                    classes.toString());
            boolean compiled = compiler.getTask(
                            output, files, null, options, null, files.getJavaFileObjectsFromPaths(generated))
                    .call();
            assertThat(compiled).as(output.toString()).isTrue();
        }
    }

    private String run(Path classes, String... arguments) throws IOException, InterruptedException {
        Path log = folder.resolve("log");
        Jvm jvm = Jvm.running(PreparedApplication.class)
                .options("-XX:TieredStopAtLevel=1", "-Dspring.aot.enabled=true")
                .classPath(classes + separator() + CLASS_PATH)
                .arguments(arguments);
        Process application = Jvm.start(jvm.command().redirectErrorStream(true).redirectOutput(log.toFile()));
        boolean ended = application.waitFor(2, TimeUnit.MINUTES);
        application.destroyForcibly();
        String output = Files.readString(log);
        assertThat(ended).as(output).isTrue();
        assertThat(application.exitValue()).as(output).isZero();
        return output;
    }

    private static String separator() {
        return System.getProperty("path.separator");
    }
}
