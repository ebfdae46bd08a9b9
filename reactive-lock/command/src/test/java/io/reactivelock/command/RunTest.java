package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.command.Scene.OBEDIENT;
import static io.reactivelock.command.Scene.OPERATOR;
import static io.reactivelock.command.Scene.STUBBORN;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.command.process.Inbox;
import io.reactivelock.operate.Revocation;
import io.reactivelock.operate.RevokeStep;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux lets rlock find every process")
@DisplayName("rlock run, with real programs on Redis")
@Tag("full")
class RunTest {
    @AutoClose
    private final Scene scene;

    RunTest(@TempDir Path folder) {
        scene = new Scene(folder);
    }

    private static TcpProxy proxy() {
        return TcpProxy.to(RedisServer.shared().host(), RedisServer.shared().port());
    }

    private static String uri(TcpProxy proxy) {
        return RedisServer.shared()
                .uri()
                .replaceFirst("[^/@]+:" + RedisServer.shared().port(), proxy.host() + ":" + proxy.port());
    }

    private ListedHold hold() {
        return OPERATOR.inspect(scene.name).block(PATIENCE).holds().get(0);
    }

    private Revocation revocation() {
        return Revocation.of(scene.name, hold().holder(), hold().token(), "a test");
    }

    @ParameterizedTest
    @CsvSource({"exit 0, 0", "exit 3, 3", "kill -s KILL $$, 137"})
    @DisplayName("returns the program's exit code, says nothing, and frees the lock")
    void returnsExitCode(String script, int code) {
        Call call = Call.run(scene.run(script, "--lease", "1h"));

        assertThat(call.code()).isEqualTo(code);
        assertThat(call.err()).isEmpty();
        assertThat(scene.isHeld()).isFalse();
    }

    @Test
    @DisplayName("gives the program its lease, and tells operators its name")
    void passesTheLeaseToTheProgram() throws IOException {
        Call call = Call.run(scene.run("echo $LOCK_NAME $LOCK_TOKEN $LOCK_HOLDER >lease; " + OBEDIENT));
        scene.awaitStart();
        ListedHold hold = hold();

        assertThat(scene.lines("lease")).containsExactly(scene.name + " " + hold.token() + " " + hold.holder());
        waitUntil(
                "the description",
                () -> OPERATOR.client(hold.holder()).hasElement().block(PATIENCE));
        assertThat(OPERATOR.client(hold.holder()).block(PATIENCE).toString())
                .startsWith("rlock sh on ")
                .endsWith("(" + ProcessHandle.current().pid() + ")");
        scene.stop();
        assertThat(call.code()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"-n, 75, 1", "-w 1s, 75, 1", "-n -E 9, 9, 1", "-n -E 0, 0, 0"})
    @DisplayName("gives up on a held lock with its own exit code")
    void givesUpOnAHeldLock(String options, int code, int messages) {
        Lease lease = scene.take();

        Call call = Call.run(scene.run("echo >started", options.split(" ")));

        assertThat(call.code()).isEqualTo(code);
        assertThat(call.err()).hasLineCount(messages);
        assertThat(scene.lines("started")).isEmpty();
        assertThat(lease.release().block(PATIENCE)).isTrue();
    }

    @Test
    @DisplayName("ends with 69 if the store refuses, and prints no password")
    void reportsUnreachableStore() {
        try (TcpProxy proxy = proxy()) {
            proxy.refuse();
            String store = "redis://:hunter2@" + proxy.host() + ":" + proxy.port();

            Call call = Call.main(Map.of("RLOCK_STORE", store), scene.run("echo >started"));

            assertThat(call.code()).as(call.err()).isEqualTo(69);
            assertThat(call.err()).startsWith("rlock: ").doesNotContain("hunter2");
            assertThat(scene.lines("started")).isEmpty();
        }
    }

    @Test
    @DisplayName("starts a second job only after the first has ended")
    void keepsJobsApart() throws IOException {
        String script = "echo in >>log; " + OBEDIENT + "; echo out >>log";
        Call first = Call.run(scene.run(script));
        scene.awaitStart();
        Call second = Call.run(scene.run(script));
        scene.awaitWaiters(1);

        scene.stop();

        assertThat(List.of(first.code(), second.code())).containsOnly(0);
        assertThat(scene.lines("log")).containsExactly("in", "out", "in", "out");
    }

    @Test
    @DisplayName("with --permits, runs as many jobs at once as the limit allows")
    void runsAsManyJobsAsThereArePermits() throws IOException {
        Call first = Call.run(scene.run(OBEDIENT, "--permits", "1/3"));
        Call second = Call.run(scene.run(OBEDIENT, "--permits", "2/3"));
        scene.awaitLines("started", 2);

        assertThat(Call.run(scene.run("true", "-n", "--permits", "1/3")).code()).isEqualTo(75);
        scene.stop();
        assertThat(List.of(first.code(), second.code())).containsOnly(0);
    }

    @Test
    @DisplayName("with --keep, skips a job that has just run")
    void skipsAJobThatHasJustRun() {
        assertThat(Call.run(scene.run("echo >>started", "-n", "--keep", "10m")).code())
                .isZero();
        assertThat(Call.run(scene.run("echo >>started", "-n", "--keep", "10m")).code())
                .isEqualTo(75);
        assertThat(scene.lines("started")).hasSize(1);
    }

    @Test
    @DisplayName("O6: with --keep, lets a revocation free the lock of a finished job at once")
    void letsARevocationFreeAFinishedJobAtOnce() {
        assertThat(Call.run(scene.run("false", "--keep", "12h")).code()).isOne();

        assertThat(OPERATOR.revoke(revocation())
                        .map(RevokeStep::kind)
                        .takeUntil(RevokeStep.Kind.WAITING::equals)
                        .collectList()
                        .block(PATIENCE))
                .doesNotContain(RevokeStep.Kind.WAITING);
        assertThat(scene.isHeld()).isFalse();
    }

    @Test
    @DisplayName("with --verbose, names the holder of a wait")
    void namesTheHolderDuringAVerboseWait() throws IOException {
        Call first = Call.run(scene.run(OBEDIENT));
        scene.awaitStart();
        Call second = Call.run(scene.run("true", "--verbose"));

        waitUntil("the holder", () -> second.err().contains("is held by rlock sh on "));

        scene.stop();
        assertThat(List.of(first.code(), second.code())).containsOnly(0);
        assertThat(second.err()).contains("got lock '" + scene.name + "' with token");
    }

    @Test
    @DisplayName("with --max, sends TERM, leaves the grace, and returns 124")
    void endsTheProgramAtItsTimeLimit() {
        String script = "trap 'sleep 0.3; echo clean >log; exit 0' TERM; while :; do sleep 0.1; done";

        Call call = Call.run(scene.run(script, "--max", "3s", "--lease", "4m", "--grace", "2m"));

        assertThat(call.code()).isEqualTo(124);
        assertThat(scene.lines("log")).containsExactly("clean");
        assertThat(scene.isHeld()).isFalse();
    }

    /** Starts a program that exits with 0 at once. Its child runs until the file "stop" exists. */
    private Call leaveChild(String... options) {
        String child = "while kill -0 $0 2>/dev/null; do sleep 0.05; done; " + OBEDIENT + "; echo whole >result";
        Call call = Call.run(scene.run("setsid sh -c '" + child + "' $$ &", options));
        scene.awaitStart();
        return call;
    }

    @Test
    @DisplayName("O8: keeps the lock until the processes that outlive the program have finished, and names them")
    void keepsTheLockUntilLeftoverProcessesExit() throws IOException {
        Call call = leaveChild("--lease", "1h");
        CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();
        waitUntil("the message", () -> call.err().contains("keeping the lock for its processes"));

        scene.stop();

        assertThat(survivors.join()).isEmpty();
        assertThat(call.code()).isZero();
        assertThat(call.err()).contains(scene.lines("pids").get(0)).hasLineCount(1);
        assertThat(scene.lines("result")).containsExactly("whole");
    }

    @Test
    @DisplayName("returns 77 in place of a success, if TERM ends processes that outlived the program")
    void reportsNoSuccessAfterEndingLeftoverProcesses() {
        Call call = leaveChild("--grace", "100ms");

        call.inbox.deliver(new Inbox.Signal("TERM", 15));

        assertThat(call.code()).isEqualTo(77);
        assertThat(call.err()).contains("their work is incomplete");
        assertThat(scene.survivors()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"--max 1s, 0, 124", "--leader --grace 100ms, 0, 77", "--leader, 3, 3"})
    @DisplayName("reports the end of processes that outlive the program, at --max and for a leader")
    void reportsLeftoversEndedByTheTimeLimitOrForALeader(String options, int exit, int code) {
        Call call = Call.run(scene.run("sleep 300 & echo $! >>pids; exit " + exit, options.split(" ")));

        assertThat(call.code()).isEqualTo(code);
        assertThat(call.err()).contains("ending");
        assertThat(scene.survivors()).isEmpty();
    }

    @Test
    @DisplayName("O8: with --end-leftovers, ends the processes that outlive the program before it releases the lock")
    void endsLeftoverProcessesBeforeTheRelease() throws IOException {
        String script = STUBBORN.replace("env -i ", "").replace("; wait", "; " + OBEDIENT);
        Call call = Call.run(scene.run(script, "--grace", "200ms", "--end-leftovers"));
        scene.awaitStart();
        CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();

        scene.stop();

        assertThat(survivors.join()).isEmpty();
        assertThat(call.code()).isZero();
    }

    @Test
    @DisplayName("O8: ends a program that ignores TERM before a silent store frees the lock")
    void endsProgramWhenStoreIsSilent() {
        try (TcpProxy proxy = proxy()) {
            Call call = Call.run(uri(proxy), scene.run(STUBBORN, "--lease", "8s", "--grace", "2s"));
            scene.awaitStart();
            CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();

            proxy.holdRequests();

            assertThat(survivors.join()).isEmpty();
            proxy.releaseRequests();
            assertThat(call.code()).isEqualTo(76);
            assertThat(call.err()).contains("confirmed no renewal in time");
        }
    }

    @Test
    @Tag("nightly")
    @DisplayName("O8: ends the program first, if the store gets requests but its replies are lost")
    void endsProgramWhenRepliesAreLost() {
        try (TcpProxy proxy = proxy()) {
            Call call = Call.run(uri(proxy), scene.run(STUBBORN, "--lease", "8s", "--grace", "2s"));
            scene.awaitStart();
            CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();

            proxy.holdReplies();

            assertThat(survivors.join()).isEmpty();
            assertThat(call.code()).isEqualTo(76);
        }
    }

    @Test
    @Tag("nightly")
    @DisplayName("O8: ends the program before a revoked lock is free")
    void endsProgramWhenRevoked() {
        Call call = Call.run(scene.run(STUBBORN, "--lease", "8s", "--grace", "4s"));
        scene.awaitStart();
        CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();

        OPERATOR.revoke(revocation()).blockLast(PATIENCE);

        assertThat(survivors.join()).isEmpty();
        assertThat(call.code()).isEqualTo(76);
        assertThat(call.err()).contains("it was revoked");
    }

    @Test
    @DisplayName("O8: keeps the client from releasing a lost lease while the program lives")
    void delaysReleaseOfLostLease() {
        List<String> words = scene.run(STUBBORN, "--grace", "500ms");
        Arguments arguments = new Arguments(words.subList(1, words.size()), RunOptions.ALL, true);
        RunOptions options = RunOptions.parse(arguments, arguments.operands());
        LockClient locks =
                LockClient.create(RedisLockBackend.create(RedisServer.shared().uri()));
        Lease lease = locks.acquire(options.request()).block(PATIENCE);
        Call call = new Call()
                .start(
                        Map.of(),
                        terminal -> new SupervisedRun(options, lease, new Inbox(), terminal)
                                .run()
                                .code());
        scene.awaitStart();
        CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();

        // Closing loses the lease and releases it, as a step of the clock does.
        locks.close().block(PATIENCE);

        assertThat(survivors.join()).isEmpty();
        assertThat(call.code()).isEqualTo(137);
    }

    @Test
    @DisplayName("returns 76 if the lock turns out to be lost when the program exits")
    void reportsLateLoss() throws IOException {
        Call call = Call.run(scene.run(OBEDIENT, "--lease", "7d"));
        scene.awaitStart();
        OPERATOR.revoke(revocation().withoutWaiting()).blockLast(PATIENCE);

        scene.stop();

        assertThat(call.code()).isEqualTo(76);
        assertThat(call.err()).contains("it was gone when the program exited with 0");
    }

    @Test
    @Tag("nightly")
    @DisplayName("renews the lease and moves the deadline for a program that outlasts its lease time")
    void renewsTheLeaseOfALongProgram() {
        Call call = Call.run(scene.run("sleep 14", "--lease", "6s", "--grace", "100ms"));

        assertThat(call.code()).as(call.err()).isZero();
    }

    @Test
    @Tag("nightly")
    @DisplayName("with --leader, waits for the store, and starts the program again after a loss")
    void restartsALeadersProgramAfterALoss() {
        try (TcpProxy proxy = proxy()) {
            proxy.refuse();
            Call call = Call.run(uri(proxy), scene.run("echo $LOCK_TOKEN >>tokens; " + OBEDIENT, "--leader"));
            waitUntil("a failure", () -> call.err().contains("trying again"));
            proxy.heal();
            scene.awaitStart();

            OPERATOR.revoke(revocation().withoutWaiting()).blockLast(PATIENCE);

            scene.awaitLines("started", 2);
            assertThat(scene.survivors()).containsExactly(scene.lines("pids").get(1));
            assertThat(scene.lines("tokens").stream().map(Long::valueOf).toList())
                    .isSorted()
                    .doesNotHaveDuplicates();
            call.inbox.deliver(new Inbox.Signal("TERM", 15));
            assertThat(call.code()).isEqualTo(143);
            assertThat(scene.isHeld()).isFalse();
        }
    }

    @Test
    @DisplayName("O8: kills the program and ends with 70 if the watchdog dies")
    void killsTheProgramIfTheWatchdogDies() {
        Call call = Call.run(scene.run("echo $LOCK_HOLDER >holder\n" + STUBBORN));
        scene.awaitStart();
        CompletableFuture<List<String>> survivors = scene.survivorsAtNextGrant();
        String id = scene.lines("holder").get(0);

        ProcessHandle.current()
                .children()
                .filter(child -> child.info().commandLine().orElse("").endsWith("lock-watchdog " + id))
                .findFirst()
                .orElseThrow()
                .destroyForcibly();

        assertThat(survivors.join()).isEmpty();
        assertThat(call.code()).isEqualTo(70);
        assertThat(call.err()).contains("cannot be supervised");
    }

    @Test
    @DisplayName("O8: starts the program only under a lease that covers the grace")
    void startsOnlyUnderALeaseThatCoversTheGrace() {
        Lease lease = scene.take();
        Call call = Call.run(scene.run("true", "--lease", "1h", "--grace", "20m"));
        scene.awaitWaiters(1);

        lease.release().block(PATIENCE);

        assertThat(call.code()).as(call.err()).isZero();
    }
}
