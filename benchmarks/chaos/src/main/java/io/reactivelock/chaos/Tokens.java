package io.reactivelock.chaos;

import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One worker's knowledge of the tokens of one span. Safe for use by several threads. */
final class Tokens {
    private static final int REMEMBERED = 16;

    private final Map<String, Long> floors = new ConcurrentHashMap<>();
    private final Map<String, FencingToken> highest = new ConcurrentHashMap<>();
    private final List<Superseded> superseded = new ArrayList<>();

    /** A token below an advanced token, so that the storage must refuse it from now on. */
    record Superseded(String resource, FencingToken token) {}

    /** Notes an acknowledged advance. */
    void advanced(String resource, FencingToken token) {
        FencingToken before = highest.get(resource);
        if (before == null || before.value() < token.value()) {
            highest.put(resource, token);
            remember(resource, before);
        } else if (before.value() > token.value()) {
            remember(resource, token);
        }
    }

    private synchronized void remember(String resource, @Nullable FencingToken token) {
        if (token == null) {
            return;
        }
        if (superseded.size() == REMEMBERED) {
            superseded.remove(0);
        }
        superseded.add(new Superseded(resource, token));
    }

    /** Notes a refused advance, and the fence that the storage reported. */
    void refused(String resource, long number) {
        floors.merge(resource, number, Math::max);
    }

    /** Adds the highest known fence to the request, so that the storage will accept its token. */
    LockRequest above(LockRequest request) {
        return request.tokenAbove(floors.getOrDefault(request.name(), 0L));
    }

    synchronized Optional<Superseded> anySuperseded(RandomGenerator random) {
        return superseded.isEmpty() ? Optional.empty() : Optional.of(superseded.get(random.nextInt(superseded.size())));
    }
}
