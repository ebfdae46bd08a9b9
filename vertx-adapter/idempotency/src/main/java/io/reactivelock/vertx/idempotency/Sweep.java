package io.reactivelock.vertx.idempotency;

import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.pgguard.internal.Futures;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;

/** The periodic deletion of expired keys. Vert.x cancels the timer with the verticle that created it. (R9) */
final class Sweep {
    private static final Logger LOG = System.getLogger(Sweep.class.getName());

    private final Vertx vertx;
    private final long timer;

    Sweep(Vertx vertx, SqlOnce<?> once, IdempotencyOptions options) {
        long interval = options.sweepInterval().toMillis();
        // a random start separates instances, and also serves a service that restarts within each interval
        long first = 1 + ThreadLocalRandom.current().nextLong(interval);
        AtomicBoolean running = new AtomicBoolean();
        this.vertx = vertx;
        this.timer = vertx.setPeriodic(first, interval, id -> {
            if (running.compareAndSet(false, true)) {
                deleteExpired(once, options).onComplete(done -> running.set(false));
            }
        });
    }

    private static Future<Long> deleteExpired(SqlOnce<?> once, IdempotencyOptions options) {
        return Futures.start(once.forgetOwn(options.expiry()))
                .onFailure(error -> LOG.log(
                        Level.WARNING,
                        "Could not delete the expired keys of '" + options.consumer() + "'. The next sweep tries again",
                        error));
    }

    void stop() {
        vertx.cancelTimer(timer);
    }
}
