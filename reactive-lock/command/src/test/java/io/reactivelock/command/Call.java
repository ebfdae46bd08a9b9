package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.command.process.Inbox;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.testservers.RedisServer;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** One call of {@code rlock} on a thread of the test's JVM. Its program is a real process. */
final class Call {
    final Inbox inbox = new Inbox();

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final CompletableFuture<Integer> code = new CompletableFuture<>();

    /** Goes through {@link Main}, which takes the signals of this JVM during a run. */
    static Call main(Map<String, String> environment, List<String> words) {
        return new Call().start(environment, terminal -> Main.run(words, terminal));
    }

    static Call run(List<String> words) {
        return run(RedisServer.shared().uri(), words);
    }

    /** Starts {@code run} without signal handlers, so that several calls can share this JVM. */
    static Call run(String store, List<String> words) {
        Call call = new Call();
        List<Option> known = Stream.concat(RunOptions.ALL.stream(), Stream.of(Stores.FENCE, Main.VERBOSE))
                .toList();
        Arguments arguments = new Arguments(words.subList(1, words.size()), known, true);
        return call.start(Map.of("RLOCK_STORE", store), terminal -> {
            Stores stores = new Stores(arguments, terminal.environment());
            try {
                return RunCommand.run(RunOptions.parse(arguments, arguments.operands()), stores, call.inbox, terminal);
            } catch (CommandFailure e) {
                terminal.say(e.getMessage());
                return e.code();
            } finally {
                stores.close(terminal);
            }
        });
    }

    Call start(Map<String, String> environment, ToIntFunction<Terminal> command) {
        Terminal terminal = new Terminal(
                InputStream.nullInputStream(),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8),
                environment);
        var _ = code.completeAsync(() -> command.applyAsInt(terminal), task -> new Thread(task, "rlock").start());
        return this;
    }

    int code() {
        return code.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    }

    String out() {
        return out.toString(UTF_8);
    }

    String err() {
        return err.toString(UTF_8);
    }
}
