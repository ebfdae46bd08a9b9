package io.reactivelock.operate;

import io.reactivelock.FencingToken;
import io.reactivelock.LockBackendException;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** An operator's requests to the lock store and to the guard's storage, each with a timeout. */
record StoreRequests(LockDirectory directory, @Nullable FencingGuard guard, ReplyTimer timer) {
    boolean canList() {
        return directory.listing().isPresent();
    }

    Mono<ListedLock> inspect(String name) {
        return timer.limited(name, directory.inspect(name));
    }

    Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        return directory
                .listing()
                .map(listing -> timer.limited("", listing.list(prefix, cursor)))
                .orElseGet(() -> Mono.error(() -> new LockBackendException(
                        "",
                        LockBackendException.Kind.PERMANENT,
                        "this store cannot list its locks; look a lock up by its full name",
                        null)));
    }

    Mono<Boolean> revoke(String name, ListedHold hold) {
        return timer.limited(name, directory.revoke(name, hold)).single();
    }

    Mono<Void> release(String name, ListedHold hold) {
        return timer.limited(name, directory.release(name, hold));
    }

    Mono<FencingToken> fence(String resource) {
        return guard == null ? Mono.empty() : limited(guard, resource, guard.highestToken(resource));
    }

    /** Returns whether the resource has a fence, which then rejects the token. */
    Mono<Boolean> fenceOff(String resource, long token) {
        return guard == null
                ? Mono.just(false)
                : limited(guard, resource, guard.fenceOff(resource, token)).single();
    }

    private <T> Mono<T> limited(FencingGuard guard, String resource, Mono<T> request) {
        Duration limit = timer.timeout().plus(guard.options().lockTimeout());
        Mono<T> silence = Mono.error(() -> new FencingGuardException(
                FencingGuardException.Kind.UNKNOWN,
                "resource '" + resource + "': the guard's storage did not reply within " + Texts.duration(limit)
                        + "; check that server and the network",
                null));
        return request.timeout(limit, silence, timer.scheduler()).onErrorStop(); // G11
    }
}
