package io.reactivelock.integration;

import static io.reactivelock.Waiting.waitUntil;

import io.reactivelock.Lease;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.leader.event.OnFailedToAcquireMutexEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

/** One instance with Spring's leader initiator. It records the lease of each term. */
final class Contender extends DefaultCandidate implements AutoCloseable {
    static final String ROLE = "leader";

    final List<Lease> terms = new CopyOnWriteArrayList<>();
    final AtomicInteger revoked = new AtomicInteger();
    final AtomicInteger failedTries = new AtomicInteger();
    final LockRegistryLeaderInitiator initiator;
    private final LockRegistry<?> registry;
    private volatile boolean leads;

    Contender(LockRegistry<?> registry) {
        super("instance", ROLE);
        this.registry = registry;
        initiator = new LockRegistryLeaderInitiator(registry, this);
        initiator.setHeartBeatMillis(50);
        initiator.setPublishFailedEvents(true);
        initiator.setApplicationEventPublisher(event -> {
            if (event instanceof OnFailedToAcquireMutexEvent) {
                failedTries.incrementAndGet();
            }
        });
        initiator.start();
    }

    @Override
    public void onGranted(Context context) {
        if (registry instanceof LeaseLockRegistry ours) {
            terms.add(ours.lease(context.getRole()));
        }
        leads = true;
    }

    @Override
    public void onRevoked(Context context) {
        leads = false;
        revoked.incrementAndGet();
    }

    boolean leads() {
        return leads;
    }

    Lease term() {
        return terms.get(terms.size() - 1);
    }

    /** Waits until this instance has found the lock held three more times, or leads. */
    void awaitRefusals() {
        int before = failedTries.get();
        waitUntil(() -> leads || failedTries.get() >= before + 3);
    }

    @Override
    public void close() {
        initiator.stop();
        waitUntil(() -> !leads);
    }
}
