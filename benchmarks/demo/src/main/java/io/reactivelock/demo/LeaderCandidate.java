package io.reactivelock.demo;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import reactor.util.retry.Retry;

/** The main class of a candidate process. It exits when its standard input ends, so it never outlives its parent. */
final class LeaderCandidate {
    private static final String LOCK = "leader";
    private static final Duration BETWEEN_WRITES = Duration.ofMillis(20);

    private LeaderCandidate() {}

    /** Runs a candidate. Arguments: name, Redis URI, PostgreSQL URL, lease time in milliseconds. */
    public static void main(String[] args) throws IOException {
        Demo.silenceLogs();
        LockClient locks = LockClient.create(RedisLockBackend.create(args[1]));
        LeaderLog log = new LeaderLog(DemoDatabase.open(args[2], "public"));
        LeaderElection.create(locks, args[0])
                .lead(
                        LockRequest.of(LOCK).leaseTime(Duration.ofMillis(Long.parseLong(args[3]))),
                        term -> log.write(term.token().value(), args[0], BETWEEN_WRITES))
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(100)))
                .subscribe();
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(0);
    }

    static Process start(String name, String redis, String postgres, Duration lease) {
        try {
            return Jvm.running(LeaderCandidate.class)
                    .options("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                    .arguments(name, redis, postgres, Long.toString(lease.toMillis()))
                    .command()
                    .redirectOutput(Redirect.DISCARD)
                    .redirectError(Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            throw new DemoException("Cannot start a candidate process: " + e.getMessage() + ".", e);
        }
    }
}
