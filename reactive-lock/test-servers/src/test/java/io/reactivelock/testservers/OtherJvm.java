package io.reactivelock.testservers;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Starts a second JVM with the class path of this one. */
final class OtherJvm {
    private OtherJvm() {}

    static Process start(Class<?> main, String... options) throws IOException {
        ProcessBuilder java = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        main.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        java.command().addAll(3, List.of(options));
        return java.start();
    }
}
