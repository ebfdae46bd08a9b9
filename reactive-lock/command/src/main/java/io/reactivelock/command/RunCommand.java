package io.reactivelock.command;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.command.process.Inbox;
import io.reactivelock.command.process.Posix;
import io.reactivelock.command.process.Signals;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockReporter;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Runs a program under a lock. */
final class RunCommand {
    private static final Duration CLOSE_TIME = Duration.ofSeconds(2);

    static final Command COMMAND = new Command(
            "run",
            "NAME PROGRAM [ARGUMENT...]",
            "runs a program under a lock, and ends it before the lock can be lost",
            RunOptions.ALL,
            RunCommand::run);

    private RunCommand() {}

    private static int run(Arguments arguments, Stores stores, Terminal terminal) {
        RunOptions options = RunOptions.parse(arguments, arguments.operands(2, Integer.MAX_VALUE, COMMAND));
        if (!Posix.hasShell()) {
            throw new CommandFailure(ExitCode.INTERNAL, "rlock run needs " + Posix.SHELL + "; on Windows, use WSL");
        }
        Inbox inbox = new Inbox();
        // The JVM keeps QUIT for its thread dump.
        List<Runnable> restore = Stream.of("TERM", "INT", "HUP", "USR1", "USR2")
                .map(name -> Signals.handle(name, number -> inbox.deliver(new Inbox.Signal(name, number))))
                .toList();
        try {
            return run(options, stores, inbox, terminal);
        } finally {
            restore.forEach(Runnable::run);
        }
    }

    static int run(RunOptions options, Stores stores, Inbox inbox, Terminal terminal) {
        LockBackend backend = stores.backend();
        FencingGuard guard =
                options.request().isShared() ? null : stores.guard().orElse(null);
        ClientInfo info = ClientInfo.ofThisProcess("rlock " + options.program().name());
        LockReporter reporter = LockReporter.create(backend, info);
        LockClient locks = LockClient.create(
                backend, LockClientOptions.defaults().disposeTimeout(CLOSE_TIME).observer(reporter));
        try {
            return new Job(options, locks, guard, reporter, inbox, terminal, stores).run();
        } finally {
            locks.close().block();
        }
    }
}
