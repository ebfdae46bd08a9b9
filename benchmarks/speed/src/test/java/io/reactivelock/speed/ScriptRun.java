package io.reactivelock.speed;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * A finished run of one of the module's Python scripts.
 *
 * @param exitCode the exit code
 * @param output standard output and standard error
 */
record ScriptRun(int exitCode, String output) {
    static ScriptRun of(String script, Object... arguments) throws IOException {
        Process process = new ProcessBuilder(Stream.concat(
                                Stream.of("python3", script),
                                Arrays.stream(arguments).map(Object::toString))
                        .toList())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new ScriptRun(process.onExit().join().exitValue(), output);
    }
}
