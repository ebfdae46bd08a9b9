package io.reactivelock.consumers;

import io.reactivelock.releases.JavaProgram;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jetbrains.kotlin.cli.common.ExitCode;
import org.jetbrains.kotlin.cli.jvm.K2JVMCompiler;

/** A user's program. It compiles and runs in its own JVM, with the libraries that Maven resolved for its project. */
final class Program {
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private final Path folder;
    private final Path classes;
    private final List<Path> libraries;
    private final String classPath;
    private final Map<String, String> environment = new HashMap<>();
    private Duration patience = Duration.ofMinutes(2);

    private Program(String project, Path classes) throws IOException {
        this.folder = UserProjects.folder(project);
        this.classes = Files.createDirectories(classes);
        this.libraries = JavaProgram.split(UserProjects.classPath(project));
        this.classPath = classes + File.pathSeparator + UserProjects.classPath(project);
    }

    /** Returns a program in the project, after {@link UserProjects#resolve} has resolved its class path. */
    static Program of(String project) throws IOException {
        return new Program(project, UserProjects.folder(project).resolve("classes"));
    }

    /** Returns this program's classes and resources on the libraries of another project. */
    Program movedTo(String project) throws IOException {
        return new Program(project, classes);
    }

    Program environment(Map<String, String> variables) {
        environment.putAll(variables);
        return this;
    }

    Program resource(String name, String text) throws IOException {
        Files.writeString(classes.resolve(name), text);
        return this;
    }

    /** Compiles a file in Java, or in Kotlin if its name ends in {@code .kt}. */
    Program source(String name, String code) throws IOException {
        Path file = Files.writeString(folder.resolve(name), code);
        if (name.endsWith(".kt")) {
            compileKotlin(file);
        } else {
            JavaProgram.compile(List.of(file), JavaProgram.split(classPath), classes);
        }
        return this;
    }

    /** Compiles Java sources that refer to each other. The keys are their file names. */
    Program sources(Map<String, String> codes) throws IOException {
        List<Path> files = new ArrayList<>();
        for (Map.Entry<String, String> code : codes.entrySet()) {
            files.add(Files.writeString(folder.resolve(code.getKey()), code.getValue()));
        }
        JavaProgram.compile(files, JavaProgram.split(classPath), classes);
        return this;
    }

    Program patience(Duration value) {
        patience = value;
        return this;
    }

    private void compileKotlin(Path file) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        ExitCode end = new K2JVMCompiler()
                .exec(
                        new PrintStream(output, true, StandardCharsets.UTF_8),
                        "-no-stdlib",
                        "-no-reflect",
                        "-jvm-target",
                        "25",
                        "-classpath",
                        classPath,
                        "-d",
                        classes.toString(),
                        file.toString());
        if (end != ExitCode.OK) {
            throw new AssertionError("failed: " + file + "\n" + output.toString(StandardCharsets.UTF_8));
        }
    }

    /** Starts the program, which the caller must end. */
    Process start(String mainClass, Path output, String... arguments) throws IOException {
        return start(onClassPath(mainClass, arguments), output);
    }

    private List<String> onClassPath(String mainClass, String... arguments) {
        List<String> launch = new ArrayList<>(List.of("-cp", classPath, mainClass));
        launch.addAll(List.of(arguments));
        return launch;
    }

    private Process start(List<String> launch, Path output) throws IOException {
        List<String> command =
                new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-Xmx256m"));
        command.addAll(launch);
        // a class path may be longer than a command line of Windows
        Path file = Files.write(Path.of(output + ".arguments"), quoted(command));
        ProcessBuilder builder =
                new ProcessBuilder(JAVA, "@" + file).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(environment);
        return builder.start();
    }

    /** Runs the program and returns its output, with {@code \n} between the lines. */
    String run(String mainClass, String... arguments) throws IOException, InterruptedException {
        return run(onClassPath(mainClass, arguments));
    }

    /** Compiles a class without a package into a {@link UserModule}, and runs it with these JVM options. */
    String runAsModule(String mainClass, String code, List<String> options) throws IOException, InterruptedException {
        UserModule module = new UserModule(libraries, code);
        Path home = Files.createTempDirectory(folder, "module");
        Path compiled = home.resolve("classes");
        JavaProgram.javac(
                List.of(
                        Files.writeString(home.resolve("module-info.java"), module.descriptor()),
                        Files.writeString(home.resolve(mainClass + ".java"), "package shop; " + code)),
                module.paths(compiled),
                compiled);
        List<String> launch = new ArrayList<>(module.paths(compiled));
        launch.addAll(options);
        launch.addAll(List.of("--module", UserModule.NAME + "/shop." + mainClass));
        return run(launch);
    }

    private String run(List<String> launch) throws IOException, InterruptedException {
        Path output = folder.resolve("output.txt");
        Process process = start(launch, output);
        try {
            boolean ended = process.waitFor(patience.toSeconds(), TimeUnit.SECONDS);
            String text = Files.readString(output).replace("\r\n", "\n");
            if (!ended || process.exitValue() != 0) {
                throw new AssertionError((ended ? "failed: " : "did not end: ") + folder.getFileName() + "\n" + text);
            }
            return text;
        } finally {
            process.destroyForcibly();
        }
    }

    private static List<String> quoted(List<String> arguments) {
        List<String> quoted = new ArrayList<>();
        for (String argument : arguments) {
            quoted.add('"' + argument.replace("\\", "\\\\") + '"');
        }
        return quoted;
    }
}
