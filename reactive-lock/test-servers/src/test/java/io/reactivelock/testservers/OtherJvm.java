package io.reactivelock.testservers;

import java.io.IOException;
import java.nio.file.Path;

/** Starts a second JVM with the class path of this one. */
final class OtherJvm {
    private OtherJvm() {}

    static Process start(Class<?> main) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        main.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
