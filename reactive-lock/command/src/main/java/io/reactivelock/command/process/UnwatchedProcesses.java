package io.reactivelock.command.process;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The processes of a program whose {@link Watchdog} has failed. This class finds them by the watchdog's rules, but
 * starts no process or thread, because a limit on processes can be the cause. Not thread-safe. (O8)
 */
public final class UnwatchedProcesses {
    private final ProcessHandle program;
    private final String mark;
    private final Set<ProcessHandle> known = new HashSet<>();

    public UnwatchedProcesses(ProcessHandle program, String id) {
        this.program = program;
        mark = Watchdog.mark(id) + "=";
        known.add(program);
    }

    /** Searches once, and sends KILL. Returns true only if the search worked and found no living process. */
    public boolean kill() {
        try {
            // Reading the variables of a process can block, so the other rules come first.
            boolean sessionIsOurs =
                    ProcessHandle.of(program.pid()).map(program::equals).orElse(true);
            boolean noneRelated = kill(process -> sessionIsOurs && Posix.isInSession(process.pid(), program.pid()));
            boolean noneMarked = kill(process -> Posix.hasVariable(process.pid(), mark));
            return noneRelated && noneMarked;
        } catch (RuntimeException cannotList) {
            known.forEach(ProcessHandle::destroyForcibly);
            return false;
        }
    }

    private boolean kill(Predicate<ProcessHandle> isOurs) {
        List<ProcessHandle> all = ProcessHandle.allProcesses().toList();
        all.stream().filter(isOurs).forEach(known::add);
        List<ProcessHandle> children;
        do {
            children = all.stream()
                    .filter(process -> !known.contains(process))
                    .filter(process -> process.parent().filter(known::contains).isPresent())
                    .toList();
        } while (known.addAll(children));
        known.removeIf(process -> !process.isAlive() || Posix.isZombie(process.pid()));
        known.forEach(ProcessHandle::destroyForcibly);
        return known.isEmpty();
    }
}
