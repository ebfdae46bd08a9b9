package io.reactivelock.command;

import io.reactivelock.FencingToken;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.JsonLines;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.operate.LockOperations;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Shows the holders, the waiters and the fence of one name. */
final class ShowCommand implements Command {
    @Override
    public String name() {
        return "show";
    }

    @Override
    public String operands() {
        return "NAME";
    }

    @Override
    public String summary() {
        return "shows the holder, lease, token, fence and waiters of a lock";
    }

    @Override
    public List<Option> options() {
        return List.of();
    }

    @Override
    public int run(Arguments arguments, Stores stores, Terminal terminal) {
        String name = arguments.operands(1, 1, this).get(0);
        LockOperations operations = stores.operations();
        LockText text = new LockText(operations);
        boolean held = false;
        for (FoundLock found : FoundLock.named(operations, name).toIterable()) {
            held |= !found.lock().holds().isEmpty();
            FencingToken fence = found.source().fence(name).block();
            if (arguments.has(Main.JSON)) {
                Map<String, @Nullable Object> fields = text.fields(found);
                fields.put("fence", fence == null ? null : Long.toString(fence.value()));
                JsonLines.print(terminal.out(), fields);
            } else {
                text.details(found).forEach(terminal.out()::println);
                if (found.source().hasGuard()) {
                    terminal.out().println(LockText.fenceLine(name, fence));
                }
            }
        }
        if (!held) {
            throw new CommandFailure(ExitCode.NO, "lock '" + name + "' is not held");
        }
        return ExitCode.OK;
    }
}
