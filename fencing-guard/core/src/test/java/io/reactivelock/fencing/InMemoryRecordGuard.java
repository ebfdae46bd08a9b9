package io.reactivelock.fencing;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A record guard on a map, for one thread. An {@link IOException} stands for a driver's error. */
final class InMemoryRecordGuard extends RecordFencingGuard {
    private final Map<String, StoredFence> fences = new HashMap<>();

    /** Lets a test delay or replace each conditional write. */
    UnaryOperator<Mono<Void>> network = UnaryOperator.identity();

    InMemoryRecordGuard(FencingGuardOptions options) {
        super(options);
    }

    Mono<String> write(String resource, FencingToken token) {
        Mono<Void> write = Mono.defer(() -> isAt(resource, token) ? Mono.empty() : refused());
        return guarded(resource, token, network.apply(write).thenReturn("written"));
    }

    Mono<String> write() {
        return withCurrentLease(lease -> write(lease.name(), lease.token()));
    }

    @Override
    protected Mono<Void> raise(String resource, FencingToken token) {
        return network.apply(Mono.defer(() -> {
            StoredFence fence = fences.get(resource);
            if (fence != null && fence.token() >= token.value() && !isAt(resource, token)) {
                return refused();
            }
            fences.put(resource, fenceOf(token));
            return Mono.empty();
        }));
    }

    @Override
    protected Mono<Void> replaceFence(String resource, StoredFence fence) {
        return network.apply(Mono.defer(() -> {
            StoredFence stored = fences.get(resource);
            if (stored == null || stored.token() > fence.token()) {
                return refused();
            }
            fences.put(resource, fence);
            return Mono.empty();
        }));
    }

    @Override
    protected Mono<StoredFence> read(String resource) {
        return Mono.fromSupplier(() -> fences.get(resource));
    }

    @Override
    protected @Nullable Kind kind(Throwable failure) {
        return failure instanceof IOException ? Kind.UNKNOWN : null;
    }

    private boolean isAt(String resource, FencingToken token) {
        return fenceOf(token).equals(fences.get(resource));
    }

    private static StoredFence fenceOf(FencingToken token) {
        return new StoredFence(token.value(), token.holder().toString());
    }
}
