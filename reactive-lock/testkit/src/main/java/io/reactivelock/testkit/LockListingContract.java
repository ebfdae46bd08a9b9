package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Additional {@link LockDirectoryContract} tests for directories that can list their locks. */
public interface LockListingContract extends LockDirectoryContract {
    /** Returns a number of locks that needs more than one step of a pass. Defaults to 250. */
    default int locksForSeveralSteps() {
        return 250;
    }

    @Test
    @DisplayName("O2: a pass reports every held lock of a prefix in several steps, and no released lock")
    default void listsInSteps() {
        String prefix = newName() + ":";
        List<String> names = IntStream.range(0, locksForSeveralSteps())
                .mapToObj(i -> prefix + i)
                .toList();
        // with delayed replies, the few connections of one backend would need minutes
        List<LockBackend> helpers = Stream.generate(this::another)
                .limit(Rounds.of(0, names.size() / 120))
                .toList();
        try {
            takeAll(names, Stream.concat(Stream.of(backend()), helpers.stream()).toList());
        } finally {
            time().await(Flux.fromIterable(helpers).flatMap(LockBackend::close).then(Mono.just(true)));
        }
        Contender released = new Contender(this, backend(), prefix + "released", newHolder(), Permits.LOCK);
        released.take();
        assertThat(released.release()).isTrue();

        List<ListedPage> steps = pass(prefix);
        assertThat(steps).hasSizeGreaterThan(1);
        assertThat(names(steps)).containsExactlyInAnyOrderElementsOf(names);
    }

    @Test
    @DisplayName("O2: a prefix is plain text, and a listed lock has its name, holder and token")
    default void takesAPrefixAsText() {
        String base = newName();
        List<String> ends =
                List.of("*", "?", "%", "_", "[a]", "\\", "{a}", "a", "A", "/", "'", ".", "\u00e4", "\ud83d\udd12");
        takeAll(ends.stream().map(end -> base + end + "z").toList(), List.of(backend()));

        Map<String, List<ListedPage>> passes = operate(directory -> Flux.fromIterable(ends)
                .flatMap(
                        end -> pass(directory, base + end).map(steps -> Map.entry(end, steps)),
                        Rounds.of(1, ends.size()))
                .collectMap(Map.Entry::getKey, Map.Entry::getValue));
        assertThat(passes).containsOnlyKeys(ends);
        passes.forEach((end, steps) -> assertThat(names(steps)).containsExactly(base + end + "z"));
        ListedLock listed = pass(base + "az").stream()
                .flatMap(step -> step.locks().stream())
                .findFirst()
                .orElseThrow();
        ListedLock inspected = operate(directory -> directory.inspect(base + "az"));
        assertThat(listed.holds().get(0).token())
                .isEqualTo(inspected.holds().get(0).token());
        assertThat(listed.holds().get(0).holder())
                .isEqualTo(inspected.holds().get(0).holder());
        assertThat(names(pass(""))).contains(base + "az");
    }

    private void takeAll(List<String> names, List<LockBackend> takers) {
        List<Boolean> granted = Batches.await(
                time(),
                names.size(),
                Rounds.of(8, 64),
                i -> takers.get(i % takers.size())
                        .tryAcquire(new AcquireCommand(names.get(i), newHolder(), longLeaseTime(), 0, 1))
                        .map(Granted.class::isInstance));
        assertThat(granted).hasSameSizeAs(names).containsOnly(true);
    }

    private List<ListedPage> pass(String prefix) {
        return operate(directory -> pass(directory, prefix));
    }

    private static Mono<List<ListedPage>> pass(LockDirectory directory, String prefix) {
        LockListing listing = directory.listing().orElseThrow();
        return listing.list(prefix, null)
                .expand(step -> step.next() == null ? Mono.empty() : listing.list(prefix, step.next()))
                .collectList();
    }

    private static Set<String> names(List<ListedPage> steps) {
        return steps.stream()
                .flatMap(step -> step.locks().stream())
                .map(ListedLock::name)
                .collect(Collectors.toSet());
    }
}
