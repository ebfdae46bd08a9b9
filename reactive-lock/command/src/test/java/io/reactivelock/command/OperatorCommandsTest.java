package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.Permits;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testservers.RedisExtension;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** The commands ls, show, watch, revoke and serve, in this JVM and on a real Redis. */
@Tag("full")
class OperatorCommandsTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private static final Duration LONG = Duration.ofMinutes(10);

    private static RedisClient client;
    private static LockBackend backend;
    private static FencingGuard guard;

    private final String name = LockBackendContract.newName();

    @BeforeAll
    static void open() {
        client = RedisClient.create(REDIS.server().uri());
        backend = RedisLockBackend.create(client);
        guard = RedisFencingGuard.create(client.connect().commands(RedisReactiveCommands.factory()));
    }

    @AfterAll
    static void close() {
        backend.close().block(PATIENCE);
        client.shutdown(Duration.ofMillis(1), Duration.ofSeconds(10));
    }

    @Test
    @DisplayName("ls prints a long name whole, and widens no other row for it")
    void lsPrintsALongNameWhole() {
        String longName = name + ":" + "x".repeat(400);
        take(longName, LONG);
        take(name + ":b", LONG);

        Call list = new Call("", "ls", name);

        assertThat(list.code()).isZero();
        assertThat(list.out().lines().filter(line -> line.length() > 120))
                .singleElement()
                .asString()
                .startsWith(longName + "  ");
    }

    @Test
    @DisplayName("O2: ls puts queues first, keeps its limit, and shows a mark of direction as a code point")
    void lsPutsQueuesFirstAndKeepsItsLimit() {
        take(name + ":a\u202e", LONG);
        take(name + ":b", LONG);
        take(name + ":c", LONG);
        for (String awaited : List.of(":c", ":c", ":a\u202e")) {
            backend.waitQueue()
                    .orElseThrow()
                    .enqueue(command(name + awaited, LONG), LONG)
                    .block(PATIENCE);
        }

        Call two = new Call("", "ls", "--limit", "2", name);
        assertThat(two.code()).isZero();
        assertThat(two.out().lines().map(line -> line.split(" ", -1)[0]))
                .containsExactly("LOCK", name + ":c", name + ":a\\u{202e}");
        assertThat(two.err()).contains("about 1 more");

        Call waiting = new Call("", "ls", "--waiting", "--json", name);
        assertThat(waiting.code()).isZero();
        assertThat(waiting.out().lines())
                .hasSize(2)
                .first()
                .asString()
                .startsWith("{\"name\":\"" + name + ":c\",\"kind\":\"lock\"")
                .contains("\"waiting\":2");
    }

    @Test
    @DisplayName("O1: show prints holder, token and fence, and ends with 1 for a free lock")
    void showPrintsHolderTokenAndFence() {
        assertThat(new Call("", "show", name).code()).isEqualTo(ExitCode.NO);
        FencingToken token = advanced(take(name, LONG));

        Call show = new Call("", "show", "--fence", REDIS.server().uri(), name);
        assertThat(show.code()).isZero();
        assertThat(show.out())
                .contains("holder   " + token.holder(), "token    " + token.value(), "fence      " + token.value());
    }

    @Test
    @DisplayName("I15: show prints a job's last run, also if its lock is free")
    void showPrintsTheLastRunOfAJob() {
        LockClient locks = LockClient.create(RedisLockBackend.create(client));
        LockedJob job = LockedJob.create(locks, LockRequest.of(name).waitTime(PATIENCE), "pod\u001b3");
        job.skipIfHeld(lease -> Mono.error(new IllegalStateException("as planned")))
                .onErrorComplete()
                .block(PATIENCE);
        String started = job.lastRun().block(PATIENCE).started().toString();
        locks.close().block(PATIENCE);

        Call show = new Call("", "show", name);
        assertThat(show.code()).isEqualTo(ExitCode.NO);
        assertThat(show.out()).contains("last run   FAILED after", started, "pod\\u{001b}3", "is not repeated");
        Call withGuard = new Call("", "show", "--fence", REDIS.server().uri(), name);
        assertThat(withGuard.code()).isEqualTo(ExitCode.NO);
        assertThat(withGuard.out()).as("the fence of a free lock is not read").isEqualTo(show.out());
        take(name, LONG);
        Call json = new Call("", "show", "--json", name);
        assertThat(json.code()).isZero();
        assertThat(json.out()).contains("\"started\":\"" + started + "\",\"outcome\":\"FAILED\"");
    }

    @Test
    @DisplayName("I16: show says from when a failed run is repeated")
    void showPrintsTheNextAttemptOfAJob() {
        LockClient locks = LockClient.create(RedisLockBackend.create(client));
        LockedJob.create(locks, LockRequest.of(name).waitTime(PATIENCE), "pod")
                .attempts(2)
                .oncePer(LocalDate.of(2027, 1, 1), lease -> Mono.error(new IllegalStateException("as planned")))
                .onErrorComplete()
                .block(PATIENCE);
        locks.close().block(PATIENCE);

        Call show = new Call("", "show", name);
        assertThat(show.code()).isEqualTo(ExitCode.NO);
        assertThat(show.out()).contains("FAILED after", "1; its period is repeated from 2");
        Call json = new Call("", "show", "--json", name);
        assertThat(json.code()).isEqualTo(ExitCode.NO);
        assertThat(json.out()).contains("\"attempt\":1,\"nextAttempt\":\"2");
    }

    @Test
    @DisplayName("O5: revoke asks first, and with --now frees the lock at once")
    void revokeAsksAndThenFreesTheLock() {
        FencingToken token = advanced(take(name, LONG));
        String[] words = {"revoke", "--now", "--fence", REDIS.server().uri(), "--reason", "it hangs", name};
        for (String answer : List.of("", "n\n", "yesterday\n")) {
            assertThat(new Call(answer, words).code()).isEqualTo(ExitCode.NO);
        }
        advanced(token);

        Call revoke = new Call("y\n", words);
        assertThat(revoke.code()).isZero();
        assertThat(revoke.err()).contains(token.holder().toString(), "[y/N]").doesNotContainIgnoringCase("warning");
        assertThat(revoke.out()).contains("rejects all tokens up to " + token.value(), "The lock is free.");
        assertThatThrownBy(() -> advanced(token)).isInstanceOf(StaleTokenException.class);
        assertThat(new Call("y\n", words).code()).isEqualTo(ExitCode.NO);
    }

    @Test
    @DisplayName("O6: revoke fences the holder off at once, and keeps the lock taken until the lease would have ended")
    void revokeWaitsDespiteAFence() {
        FencingToken token = advanced(take(name, LONG));
        Call waiting = new Call("y\n", "revoke", "--fence", REDIS.server().uri(), "--reason", "it hangs", name);
        await(waiting::out, "until the lease would have ended");
        assertThat(waiting.err()).contains("The lock stays taken");
        waiting.interrupt();

        assertThatThrownBy(() -> advanced(token)).isInstanceOf(StaleTokenException.class);
        assertThat(backend.tryAcquire(command(name, LONG)).block(PATIENCE)).isInstanceOf(AttemptResult.Busy.class);
    }

    @Test
    @DisplayName("O6: without a guard, revoke warns and waits; --now ends the wait of an interrupted revocation")
    void revokeWithoutAGuardWarnsAndWaits() {
        String holder = take(name, LONG).holder().toString();
        Call waiting = new Call("", "revoke", "--yes", "--reason", "it hangs", "--from", holder, name);
        await(waiting::out, "until the lease would have ended");
        assertThat(waiting.err()).contains("warning: No guard protects");
        waiting.interrupt();
        assertThat(backend.tryAcquire(command(name, LONG)).block(PATIENCE)).isInstanceOf(AttemptResult.Busy.class);

        assertThat(new Call("", "revoke", "-y", "--now", "--reason", "it is dead", "--from", holder, name).code())
                .isZero();
        take(name, LONG);
    }

    @Test
    @DisplayName("O3: revoke needs a reason, and one of the permits' holders")
    void revokeNeedsAReasonAndOnePermitHolder() {
        LockBackend permits = backend.permits().orElseThrow();
        List<Holder> holders = List.of(LockBackendContract.newHolder(), LockBackendContract.newHolder());
        for (Holder holder : holders) {
            permits.tryAcquire(new AcquireCommand(name, holder, LONG, 0, 1, new Permits(1, 3)))
                    .block(PATIENCE);
        }
        assertThat(new Call("", "revoke", "-y", name).code()).isEqualTo(ExitCode.USAGE);
        assertThat(new Call("", "revoke", "-y", "--reason", "x", name).code()).isEqualTo(ExitCode.USAGE);
        assertThat(new Call("", "revoke", "-y", "--now", "--reason", "x", "--from=" + holders.get(0), name).code())
                .isZero();

        Call show = new Call("", "show", name);
        assertThat(show.code()).isZero();
        assertThat(show.out()).contains(holders.get(1).toString(), "1 of 3").doesNotContain(holders.get(0) + "");
    }

    @Test
    @DisplayName("O1: watch prints one line for each change, and ends when its reader has gone")
    void watchPrintsOneLinePerChange() {
        FencingToken first = take(name, LONG);
        Call watch = new Call("", "watch", "--interval", "10ms", "--exact", name);
        await(watch::out, "token " + first.value());
        backend.release(name, first.holder()).block(PATIENCE);
        await(watch::out, "free");
        FencingToken second = take(name, LONG);
        await(watch::out, "token " + second.value());
        assertThat(watch.out().lines()).hasSize(3);

        watch.terminal.out().close();
        backend.release(name, second.holder()).block(PATIENCE);
        assertThat(watch.code()).isZero();
    }

    @Test
    void servesThePage() throws Exception {
        assertThat(new Call("", "serve", "--listen", "8410").code()).isEqualTo(ExitCode.USAGE);
        Call serve = new Call("", "serve", "--listen", "127.0.0.1:0", "--allow-revoke");
        try {
            await(serve::out, "\n");
            URI address = URI.create(serve.out().strip());
            assertThat(address.getFragment()).startsWith("key=");
            HttpRequest request = HttpRequest.newBuilder(address)
                    .header("Accept", "text/html")
                    .build();
            assertThat(HttpClient.newHttpClient()
                            .send(request, HttpResponse.BodyHandlers.ofString())
                            .body())
                    .containsIgnoringCase("<!doctype html>");
        } finally {
            serve.interrupt();
        }
        assertThat(serve.code()).isZero();
    }

    private static AcquireCommand command(String name, Duration leaseTime) {
        return new AcquireCommand(name, LockBackendContract.newHolder(), leaseTime, 0, 1);
    }

    private static FencingToken take(String name, Duration leaseTime) {
        AcquireCommand command = command(name, leaseTime);
        AttemptResult result = backend.tryAcquire(command).block(PATIENCE);
        assertThat(result).isInstanceOf(AttemptResult.Granted.class);
        return new FencingToken(((AttemptResult.Granted) result).token(), command.holder());
    }

    private FencingToken advanced(FencingToken token) {
        guard.advance(name, token).block(PATIENCE);
        return token;
    }

    private static void await(Supplier<String> output, String text) {
        waitUntil(text, () -> output.get().contains(text));
    }

    /** One command line, on a thread of its own. */
    private static final class Call {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream();
        private final ByteArrayOutputStream err = new ByteArrayOutputStream();
        private final Terminal terminal;
        private final FutureTask<Integer> result;
        private final Thread thread;

        Call(String input, String... words) {
            terminal = new Terminal(
                    new ByteArrayInputStream(input.getBytes(UTF_8)),
                    new PrintStream(out, true, UTF_8),
                    new PrintStream(err, true, UTF_8),
                    Map.of("RLOCK_STORE", REDIS.server().uri()));
            result = new FutureTask<>(() -> Main.run(List.of(words), terminal));
            thread = new Thread(result, "rlock " + words[0]);
            thread.start();
        }

        int code() {
            try {
                return result.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            } catch (Exception e) {
                throw new AssertionError("rlock did not end: " + err(), e);
            }
        }

        void interrupt() {
            thread.interrupt();
            code();
        }

        String out() {
            return out.toString(UTF_8);
        }

        String err() {
            return err.toString(UTF_8);
        }
    }
}
