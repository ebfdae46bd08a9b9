package io.reactivelock.command;

import io.reactivelock.Lease;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The user's program and its arguments. */
record Program(List<String> words) {
    /** The shell stops itself, so the program cannot start before the watchdog knows its pid and its deadline. */
    private static final String GATE = "kill -s STOP $$ && exec \"$@\"";

    /** The launcher gives the JVM a UTF-8 locale, and passes the user's {@code LC_ALL} in this property. */
    private static final String LOCALE = "rlock.locale";

    /** Returns the file name, which operators see. Arguments stay private. */
    String name() {
        String path = words.get(0);
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /** Starts a stopped process, which becomes the program when the watchdog resumes it. */
    Process startStopped(Lease lease, String id) throws IOException {
        // A new session makes orphans recognisable, but would take the terminal from the program.
        List<String> command = new ArrayList<>(Posix.hasTerminal() ? List.of() : Posix.newSession());
        command.addAll(List.of(Posix.SHELL, "-c", GATE, "rlock"));
        command.addAll(words);
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        Map<String, String> environment = builder.environment();
        environment.put("LOCK_NAME", lease.name());
        environment.put("LOCK_TOKEN", Long.toString(lease.token().value()));
        environment.put("LOCK_HOLDER", lease.token().holder().toString());
        environment.put(Watchdog.mark(id), "1");
        String locale = System.getProperty(LOCALE);
        if (locale != null) {
            environment.compute("LC_ALL", (name, value) -> locale.isEmpty() ? null : locale);
        }
        return builder.start();
    }
}
