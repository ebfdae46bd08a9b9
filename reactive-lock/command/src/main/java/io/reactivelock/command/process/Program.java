package io.reactivelock.command.process;

import io.reactivelock.Lease;
import io.reactivelock.command.terminal.Terminal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The user's program and its arguments. */
public record Program(List<String> words) {
    /**
     * The shell stops itself, so the program cannot start before the watchdog knows its pid and its deadline. The
     * launcher has written {@code rlock_restore}.
     */
    private static final String GATE = "kill -s STOP $$ || exit; eval \"${rlock_restore-}\"; unset rlock_restore;"
            + " export \"$1\" \"$2\" \"$3\" \"$4\"; shift 4; exec \"$@\"";

    /** The launcher lists the caller's open descriptors in this property. */
    private static final String DESCRIPTORS = "rlock.descriptors";

    /** Returns the file name, which operators see. Arguments stay private. */
    public String name() {
        String path = words.get(0);
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /**
     * Starts a stopped process, which becomes the program when the watchdog resumes it.
     *
     * @param session the words that put the program into its session
     */
    public ChildProcess startStopped(List<String> session, Lease lease, String id, Terminal terminal)
            throws IOException {
        List<String> command = new ArrayList<>(session);
        command.addAll(List.of(Posix.SHELL, "-c", GATE, "rlock"));
        command.add("LOCK_NAME=" + lease.name());
        command.add("LOCK_TOKEN=" + lease.token().value());
        command.add("LOCK_HOLDER=" + lease.token().holder());
        command.add(Watchdog.mark(id) + "=1");
        command.addAll(words);
        Set<Integer> descriptors = Arrays.stream(
                        System.getProperty(DESCRIPTORS, "").split(" ", -1))
                .filter(word -> word.matches("[0-9]{1,9}"))
                .map(Integer::valueOf)
                .filter(descriptor -> descriptor > 2)
                .collect(Collectors.toSet());
        // The native library costs start time and needs a writable folder, so ordinary runs do without it.
        if (!descriptors.isEmpty()) {
            try {
                return NativeSpawn.start(command, descriptors);
            } catch (LinkageError e) {
                terminal.say("warning: the program does not get the descriptors " + descriptors + ": " + e);
            }
        }
        Process process = new ProcessBuilder(command).inheritIO().start();
        return new ChildProcess(process.toHandle(), process.onExit().thenApply(Process::exitValue));
    }
}
