package io.reactivelock.command;

import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.JsonLines;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.recipes.internal.JobState;
import io.reactivelock.spi.ListedLock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Shows the holders, the waiters and the fence of one name, and the last run if it is a job. */
final class ShowCommand {
    static final Command COMMAND = new Command(
            "show",
            "NAME",
            "shows the holder, lease, token, fence, waiters and last run of a lock",
            List.of(),
            ShowCommand::run);

    private ShowCommand() {}

    private static int run(Arguments arguments, Stores stores, Terminal terminal) {
        String name = arguments.operands(1, 1, COMMAND).get(0);
        LockOperations operations = stores.operations();
        LockText text = new LockText(operations);
        boolean held = false;
        List<FoundLock> entries = FoundLock.named(operations, name).toStream().toList();
        Optional<JobState> lastRun = lastRun(name, stores, terminal);
        boolean isIdleJob = entries.isEmpty() && lastRun.isPresent();
        if (isIdleJob) {
            entries = List.of(new FoundLock(operations, false, new ListedLock(name, 1, List.of(), 0, List.of())));
        }
        for (FoundLock found : entries) {
            held |= !found.lock().holds().isEmpty();
            // The exit code of a free lock must not depend on the guard's database.
            boolean showsFence = !isIdleJob && found.isGuarded();
            FencingToken fence = showsFence ? found.source().fence(name).block() : null;
            if (arguments.has(Main.JSON)) {
                Map<String, @Nullable Object> fields = text.fields(found);
                if (!isIdleJob) {
                    fields.put("fence", fence == null ? null : Long.toString(fence.value()));
                }
                lastRun.ifPresent(run -> fields.put("lastRun", LockText.runFields(run)));
                JsonLines.print(terminal.out(), fields);
            } else {
                text.details(found).forEach(terminal.out()::println);
                if (showsFence) {
                    terminal.out().println(LockText.fenceLine(name, fence));
                }
                lastRun.map(LockText::runLines).ifPresent(lines -> lines.forEach(terminal.out()::println));
            }
        }
        if (!held) {
            throw new CommandFailure(ExitCode.NO, "lock '" + name + "' is not held");
        }
        return ExitCode.OK;
    }

    /** An operator may be allowed to read locks but not notes, so a failure does not end the command. */
    private static Optional<JobState> lastRun(String name, Stores stores, Terminal terminal) {
        return Mono.justOrEmpty(stores.backend().notes())
                .flatMap(notes -> JobState.read(notes, name))
                .timeout(LockRequest.of(name).waitTime())
                .doOnError(e -> terminal.say("the last run is unknown: " + stores.describe(e)))
                .onErrorComplete()
                .blockOptional();
    }
}
