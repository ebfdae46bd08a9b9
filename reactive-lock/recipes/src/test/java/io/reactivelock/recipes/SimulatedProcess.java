package io.reactivelock.recipes;

import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import reactor.test.scheduler.VirtualTimeScheduler;

/** A process in virtual time, with pausable threads and a network that loses, delays, repeats and refuses calls. */
final class SimulatedProcess {
    final PausableScheduler threads;
    final FaultyLockBackend network;
    final LockClient locks;

    SimulatedProcess(LockBackend server, VirtualTimeScheduler time) {
        threads = new PausableScheduler(time);
        network = FaultyLockBackend.around(server, time);
        locks = LockClient.create(
                network,
                LockClientOptions.defaults().scheduler(threads).backOff(Duration.ofMillis(20), Duration.ofMillis(200)));
    }

    /** Scripts a random fault for the next call of a random operation. */
    void disturb(Random random) {
        List<LockOperation> operations = List.of(LockOperation.values());
        Duration delay = Duration.ofMillis(random.nextInt(4_000));
        List<LockFault> faults = List.of(
                LockFault.loseReply(),
                LockFault.delayReply(delay),
                LockFault.delayRequest(delay),
                LockFault.refuse(Kind.TRANSIENT),
                LockFault.duplicate(),
                LockFault.breakOff());
        network.next(operations.get(random.nextInt(operations.size())), faults.get(random.nextInt(faults.size())));
    }

    /** Pauses the process now and then, for a few seconds. */
    void pauseOrResumeAtRandom(Random random) {
        if (threads.isPaused()) {
            if (random.nextInt(60) == 0) {
                threads.resume();
            }
        } else if (random.nextInt(200) == 0) {
            threads.pause();
        }
    }

    void heal() {
        network.heal();
        if (threads.isPaused()) {
            threads.resume();
        }
    }
}
