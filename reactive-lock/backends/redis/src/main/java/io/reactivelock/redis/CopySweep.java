package io.reactivelock.redis;

import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.protocol.CommandType;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Deletes the copies under one key prefix that leases have left behind, because they ended without a release. While the
 * backend takes locks, it scans one step every few seconds, and faster as long as it finds such copies. All clients share
 * one cursor in Redis, so that a pass also ends if they are short-lived. (D5)
 */
final class CopySweep {
    private static final Logger LOG = Loggers.getLogger(CopySweep.class);
    private static final RedisScript SCRIPT = RedisScript.load("copy-sweep.lua");

    /** A full server refuses a script only at its first write, and never at this one. The sweep must go on there. */
    private static final RedisScript WRITE_CURSOR =
            RedisScript.of("redis.call('PEXPIRE', KEYS[1], 0) return redis.call('SET', KEYS[1], ARGV[1]).ok");

    private static final Duration PAUSE = Duration.ofSeconds(5);
    private static final Duration BUSY_PAUSE = Duration.ofMillis(100);
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);
    private static final int CALLS_IN_FLIGHT = 16;

    private final LazyConnection<?> connection;
    private final EvictionPolicy eviction;
    private final Scheduler timer;
    private final KeyScan scan;
    private final String cursorKey;
    private final Alarm alarm;
    private final AtomicBoolean isRunning = new AtomicBoolean();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    CopySweep(String keyPrefix, RedisConnections connections) {
        this.connection = connections.commands;
        this.eviction = connections.eviction;
        this.timer = connections.timer;
        this.scan = new KeyScan(List.of(new KeyPattern(keyPrefix, "*" + ScriptKeys.COPY)));
        this.cursorKey = keyPrefix + ":sweep";
        this.alarm = new Alarm(timer, this::run);
    }

    /** Plans a step, unless one is planned or the server needs no copies. */
    void schedule() {
        if (eviction.needsCopies()) {
            alarm.set(PAUSE);
        }
    }

    private void run() {
        if (isRunning.compareAndSet(false, true)) {
            step().timeout(STEP_TIMEOUT, timer)
                    .filter(deleted -> deleted > 0)
                    .delayElement(BUSY_PAUSE, timer)
                    .repeatWhen(ends -> ends.takeWhile(busySteps -> busySteps > 0))
                    .doFinally(end -> isRunning.set(false))
                    .subscribe(null, this::report);
        }
    }

    /** Runs one step, and emits the number of deleted copies. */
    private Mono<Long> step() {
        return connection
                .get()
                .flatMap(opened -> readCursor(opened)
                        .flatMap(from -> scan.step(opened, "", "", from))
                        .flatMap(step -> writeCursor(opened, Objects.toString(step.next(), ""))
                                .thenMany(Flux.fromIterable(step.keys()))
                                .flatMap(copy -> SCRIPT.run(opened, List.of(copy), List.of()), CALLS_IN_FLIGHT)
                                .filter("1"::equals)
                                .count()));
    }

    /** A missing or empty cursor starts a new pass. */
    private Mono<KeyScan.Position> readCursor(StatefulConnection<String, String> opened) {
        return RedisScript.send(
                        opened, CommandType.GET, () -> RedisScript.args().addKey(cursorKey))
                .map(scan::position)
                .onErrorComplete(IllegalArgumentException.class)
                .defaultIfEmpty(scan.position(null));
    }

    private Mono<String> writeCursor(StatefulConnection<String, String> opened, String cursor) {
        return WRITE_CURSOR.run(opened, List.of(cursorKey), List.of(ScriptFormat.bytes(cursor)));
    }

    private void report(Throwable failure) {
        if (RedisErrors.isForbidden(failure) && !hasWarned.getAndSet(true)) {
            LOG.warn("Redis refuses the scan for the copies of expired locks, so they stay; allow the Redis user +scan"
                    + ", or +info if the maxmemory-policy is noeviction: " + failure.getMessage());
        } else {
            LOG.debug("The copies of expired locks could not be deleted this time", failure);
        }
    }
}
