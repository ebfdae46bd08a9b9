package io.reactivelock.operate.page;

import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Mono;

/** A store that counts the requests to its directory, and can delay or fail them. */
final class ObservedStore extends DelegatingLockBackend implements LockDirectory {
    final AtomicInteger steps = new AtomicInteger();
    final AtomicInteger passes = new AtomicInteger();
    final AtomicInteger inspections = new AtomicInteger();

    /** Each request follows this, which can be a delay or an error. */
    volatile Mono<?> before = Mono.empty();

    volatile boolean canList = true;
    volatile Optional<LockBackend> permits;

    private final LockDirectory directory;

    ObservedStore(LockBackend backend) {
        super(backend);
        directory = backend.directory().orElseThrow();
        permits = backend.permits();
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(this);
    }

    @Override
    public Optional<LockBackend> permits() {
        return permits;
    }

    @Override
    public Optional<LockListing> listing() {
        return canList ? Optional.of(this::list) : Optional.empty();
    }

    private Mono<ListedPage> list(String prefix, String cursor) {
        return disturbed(directory.listing().orElseThrow().list(prefix, cursor)).doOnSubscribe(subscription -> {
            steps.incrementAndGet();
            passes.addAndGet(cursor == null ? 1 : 0);
        });
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return disturbed(directory.inspect(name)).doOnSubscribe(subscription -> inspections.incrementAndGet());
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        return disturbed(directory.revoke(name, hold));
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        return disturbed(directory.release(name, hold));
    }

    private <T> Mono<T> disturbed(Mono<T> request) {
        return Mono.defer(() -> before.then(request));
    }
}
