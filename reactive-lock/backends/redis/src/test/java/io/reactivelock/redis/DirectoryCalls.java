package io.reactivelock.redis;

import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** An operator's reads, for tests. */
final class DirectoryCalls {
    private DirectoryCalls() {}

    /** Returns the only hold of a name. */
    static ListedHold hold(LockDirectory directory, String name) {
        List<ListedHold> holds = get(directory.inspect(name)).holds();
        assertThat(holds).hasSize(1);
        return holds.get(0);
    }

    /** Runs the rest of a pass, starting with the given step. */
    static Flux<ListedPage> steps(LockListing listing, String prefix, Mono<ListedPage> first) {
        return first.expand(step -> step.next() == null ? Mono.empty() : listing.list(prefix, step.next()));
    }

    static Mono<Set<String>> names(Flux<ListedPage> steps) {
        return steps.flatMapIterable(ListedPage::locks).map(ListedLock::name).collect(Collectors.toSet());
    }

    /** Returns the names of a whole pass. */
    static Set<String> pass(LockBackend backend, String prefix) {
        LockListing listing = backend.directory().orElseThrow().listing().orElseThrow();
        return get(names(steps(listing, prefix, listing.list(prefix, null))));
    }
}
