package io.reactivelock;

import reactor.blockhound.BlockHound;
import reactor.blockhound.integration.BlockHoundIntegration;

/**
 * Tells BlockHound to allow waiting for a JDK lock, in every module that has these tests on its class path.
 *
 * <p>Channels, thread pools and drivers hold such locks for a few instructions, so a thread parks there only under
 * contention. BlockHound would report that at random, although it never reports {@code synchronized}. It still reports
 * waits for a result, a condition, a time or a device.
 */
public final class ShortLocks implements BlockHoundIntegration {
    /** For the service loader. */
    public ShortLocks() {}

    @Override
    public void applyTo(BlockHound.Builder builder) {
        String locks = "java.util.concurrent.locks.";
        allow(builder, locks + "ReentrantLock", "lock", "lockInterruptibly");
        allow(builder, locks + "ReentrantReadWriteLock$ReadLock", "lock");
        allow(builder, locks + "ReentrantReadWriteLock$WriteLock", "lock");
        allow(builder, locks + "StampedLock", "readLock", "writeLock");
        // an idle pool thread that waits for its next task
        allow(builder, "java.util.concurrent.ScheduledThreadPoolExecutor$DelayedWorkQueue", "poll");
        // The one device that is allowed: PostgreSQL's drivers read /dev/urandom to authenticate with SCRAM.
        allow(builder, "com.ongres.scram.common.ScramFunctions", "nonce");
    }

    private static void allow(BlockHound.Builder builder, String type, String... methods) {
        for (String method : methods) {
            builder.allowBlockingCallsInside(type, method);
        }
    }
}
