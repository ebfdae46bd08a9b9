package io.reactivelock.kubernetes;

import static io.reactivelock.Waiting.PATIENCE;

import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import io.reactivelock.recipes.LeaderElection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * A process that campaigns, and as leader raises a counter in Redis by a read and a later write. It records each write
 * in the same key, as {@code value name token}.
 */
final class Candidate {
    static final String ELECTION = "billing";

    /** A new JVM with two drivers and TLS needs minutes on a busy machine. */
    static final Duration LONGEST_START = Duration.ofMinutes(8);

    private static final String APPEND = "return redis.call('RPUSH', KEYS[1], ARGV[1])";
    private static final Duration THINKING = Duration.ofMillis(100);

    private final String name;
    private final String key;
    private final StatefulRedisConnection<String, String> redis;
    private final @Nullable RedisFencingGuard guard;

    private Candidate(String name, String redisUri, String key, boolean guarded) {
        this.name = name;
        this.key = key;
        redis = RedisClient.create(redisUri).connect();
        guard = guarded ? RedisFencingGuard.create(redis.commands(RedisReactiveCommands.factory())) : null;
    }

    /** Takes its name, the URI of Redis, the key, whether to guard, and the url, namespace, certificate and token. */
    public static void main(String[] arguments) throws IOException {
        Candidate candidate =
                new Candidate(arguments[0], arguments[1], arguments[2], Boolean.parseBoolean(arguments[3]));
        LockClient locks = LockClient.create(KubernetesLockBackend.builder()
                .url(arguments[4])
                .namespace(arguments[5])
                .caFile(Path.of(arguments[6]))
                .token(arguments[7])
                .build());
        locks.connect()
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(100))
                        .filter(e -> e instanceof LockBackendException failure && failure.isTransient()))
                .block(LONGEST_START);
        candidate.redis.sync().set(startedKey(candidate.key, ProcessHandle.current()), "yes");
        LeaderElection.create(locks, candidate.name)
                .takePart(LockRequest.of(ELECTION).leaseTime(Duration.ofSeconds(4)), candidate::lead)
                .subscribe();
        System.in.readAllBytes(); // ends with the test's JVM
        System.exit(0);
    }

    /** Returns the key that a process sets when it has connected to both servers. */
    static String startedKey(String key, ProcessHandle process) {
        return key + ":started:" + process.pid();
    }

    /** Works on a thread that no cancel interrupts, as a request that is already under way. */
    private Mono<Void> lead(Lease term) {
        return Mono.create(end -> new Thread(() -> {
                    try {
                        count(term);
                    } catch (StaleTokenException stale) {
                        redis.sync().incr(key + ":refused");
                    } finally {
                        end.success();
                    }
                })
                .start());
    }

    private void count(Lease term) {
        if (guard != null) {
            guard.advance(key, term.token().forAnyResource()).block(PATIENCE);
        }
        while (term.isValid()) {
            String last = Objects.requireNonNullElse(redis.sync().lindex(key, -1), "0");
            long value = Long.parseLong(last.split(" ", -1)[0]);
            Mono.delay(THINKING).block(PATIENCE);
            String entry = (value + 1) + " " + name + " " + term.token().value();
            if (guard == null) {
                redis.sync().rpush(key, entry);
            } else {
                guard.eval(key, term.token().forAnyResource(), APPEND, ScriptOutputType.INTEGER, entry)
                        .block(PATIENCE);
            }
        }
    }
}
