package io.reactivelock.command;

import io.reactivelock.LockBackendException;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.operate.LockOperations;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Prints a line for each change between two looks at the store. A lock that lives between two looks is not seen. */
final class WatchCommand {
    private static final Option EXACT = Option.flag("--exact", "watches one full name, which needs no list");
    private static final Option INTERVAL = Option.valued("--interval", "TIME", "the pause between looks; default: 1s");
    private static final int MAX_LOCKS = 10_000;

    /** The pause is at least this multiple of a look, so that watching a large store takes little of its time. */
    private static final int PAUSE_FACTOR = 10;

    static final Command COMMAND = new Command(
            "watch",
            "[PREFIX]",
            "prints a line when a lock is taken, changes hands, gets waiters or becomes free",
            List.of(EXACT, INTERVAL),
            WatchCommand::run);

    private WatchCommand() {}

    private static int run(Arguments arguments, Stores stores, Terminal terminal) {
        boolean exact = arguments.has(EXACT);
        String prefix = arguments.operands(exact ? 1 : 0, 1, COMMAND).stream()
                .findFirst()
                .orElse("");
        Duration interval = arguments.duration(INTERVAL).orElse(Duration.ofSeconds(1));
        LockOperations operations = LockOperations.create(stores.awaitBackend());
        Flux<FoundLock> look = exact ? FoundLock.named(operations, prefix) : FoundLock.startingWith(operations, prefix);
        LockChanges changes = new LockChanges(operations, arguments.has(Main.JSON), terminal.out());

        stores.ping();
        boolean failing = false;
        while (!terminal.out().checkError()) {
            long start = operations.scheduler().now(TimeUnit.NANOSECONDS);
            Duration pause = interval;
            try {
                Map<FoundLock.Key, FoundLock> locks = read(look);
                Duration took = Duration.ofNanos(operations.scheduler().now(TimeUnit.NANOSECONDS) - start);
                if (failing) {
                    terminal.say("the store replies again");
                }
                failing = false;
                changes.print(locks);
                pause = interval.compareTo(took.multipliedBy(PAUSE_FACTOR)) < 0
                        ? took.multipliedBy(PAUSE_FACTOR)
                        : pause;
            } catch (LockBackendException e) {
                if (!e.isTransient()) {
                    throw e;
                }
                if (!failing) {
                    terminal.say("changes are not seen until the store replies: " + stores.describe(e));
                }
                failing = true;
            }
            Mono.delay(pause, operations.scheduler()).block();
        }
        return ExitCode.OK;
    }

    private static Map<FoundLock.Key, FoundLock> read(Flux<FoundLock> look) {
        Map<FoundLock.Key, FoundLock> locks = new LinkedHashMap<>();
        look.doOnNext(found -> locks.put(found.key(), found))
                .takeUntil(found -> locks.size() > MAX_LOCKS)
                .blockLast();
        if (locks.size() > MAX_LOCKS) {
            throw CommandFailure.usage("watch follows at most " + MAX_LOCKS + " locks; give a longer prefix");
        }
        return locks;
    }
}
