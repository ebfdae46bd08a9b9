package io.reactivelock.zookeeper;

import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Provides the current session. Opens a session on first use, and a new one after it has ended.
 *
 * @param <S> the type of the session
 */
final class CurrentSession<S> {
    private final Callable<S> open;
    private final Predicate<S> isOver;
    private final Function<S, Mono<Void>> close;
    private final Mono<S> closed = Mono.error(() -> new RejectedExecutionException("the backend is closed"));
    private final AtomicReference<@Nullable Mono<S>> current = new AtomicReference<>();

    CurrentSession(Callable<S> open, Predicate<S> isOver, Function<S, Mono<Void>> close) {
        this.open = open;
        this.isOver = isOver;
        this.close = close;
    }

    Mono<S> get() {
        return Mono.defer(this::session);
    }

    /**
     * Runs a user's call, and emits its result outside ZooKeeper's event thread, which delivers all replies.
     *
     * @param subject the lock name or the action, for the error message
     */
    <T> Mono<T> call(String subject, Function<S, Mono<T>> request) {
        return get().flatMap(request)
                .onErrorStop() // an error must not look like an empty result (G11)
                .onErrorMap(error -> ZooKeeperErrors.of(subject, error))
                .publishOn(Schedulers.parallel());
    }

    private Mono<S> session() {
        Mono<S> known = current.get();
        return known == null
                ? next(null)
                : known.flatMap(session -> isOver.test(session) ? next(known) : Mono.just(session));
    }

    private Mono<S> next(@Nullable Mono<S> last) {
        // The first handle of a JVM looks up the local host name, which blocks.
        Mono<S> opening =
                Mono.fromCallable(open).subscribeOn(Schedulers.boundedElastic()).cache();
        return current.compareAndSet(last, opening)
                ? opening.doOnError(failed -> current.compareAndSet(opening, null))
                : session();
    }

    /** Closes the session. Completes when the servers have confirmed the end. */
    Mono<Void> close() {
        return Mono.defer(() -> {
            Mono<S> last = current.getAndSet(closed);
            return last == null || last == closed ? Mono.empty() : last.flatMap(close);
        });
    }
}
