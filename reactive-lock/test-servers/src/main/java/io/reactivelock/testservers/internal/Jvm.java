package io.reactivelock.testservers.internal;

import io.reactivelock.testservers.Orphans;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Launches a program in a second JVM, with this JVM's Java and, by default, its class path. Immutable. */
public final class Jvm {
    private final List<String> options;
    private final String classPath;
    private final String mainClass;
    private final List<String> arguments;

    private Jvm(List<String> options, String classPath, String mainClass, List<String> arguments) {
        this.options = options;
        this.classPath = classPath;
        this.mainClass = mainClass;
        this.arguments = arguments;
    }

    /**
     * {@return a JVM without options or arguments}
     *
     * @param mainClass the class to run
     */
    public static Jvm running(Class<?> mainClass) {
        return running(mainClass.getName());
    }

    /**
     * {@return a JVM without options or arguments}
     *
     * @param mainClass the binary name of the class to run
     */
    public static Jvm running(String mainClass) {
        return new Jvm(List.of(), System.getProperty("java.class.path"), mainClass, List.of());
    }

    /**
     * {@return a copy with further JVM options}
     *
     * @param more the options to append
     */
    public Jvm options(String... more) {
        return new Jvm(append(options, more), classPath, mainClass, arguments);
    }

    /**
     * {@return a copy with another class path}
     *
     * @param value the whole class path
     */
    public Jvm classPath(String value) {
        return new Jvm(options, value, mainClass, arguments);
    }

    /**
     * {@return a copy with further arguments for the program}
     *
     * @param more the arguments to append
     */
    public Jvm arguments(String... more) {
        return new Jvm(options, classPath, mainClass, append(arguments, more));
    }

    /** {@return the command, for {@link #start(ProcessBuilder)} or for a caller that does its own cleanup} */
    public ProcessBuilder command() {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("--enable-native-access=ALL-UNNAMED"); // or Java warns when Netty loads its transport
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, mainClass));
        command.addAll(arguments);
        return new ProcessBuilder(command);
    }

    /**
     * Starts a process that shares this JVM's standard error, and cannot outlive this JVM.
     *
     * @return the process
     * @throws IOException if the process or its watchdog cannot start
     */
    public Process start() throws IOException {
        return start(command().redirectError(Redirect.INHERIT));
    }

    /**
     * Starts a process that cannot outlive this JVM.
     *
     * @param command the {@link #command()}, with its redirects and environment
     * @return the process
     * @throws IOException if the process or its watchdog cannot start
     */
    public static Process start(ProcessBuilder command) throws IOException {
        Process process = command.start();
        try {
            Orphans.prevent(process.toHandle());
        } catch (IOException e) {
            process.destroyForcibly();
            throw e;
        }
        return process;
    }

    private static List<String> append(List<String> list, String... more) {
        return Stream.concat(list.stream(), Stream.of(more)).toList();
    }
}
