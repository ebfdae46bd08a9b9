package io.reactivelock.zookeeper;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import reactor.core.publisher.Mono;

/**
 * Assigns fencing tokens. A holder's token is the ID of the transaction that created its node, which exceeds the IDs of
 * all earlier holders. If a request needs a higher token, the token is raised and stored permanently with the lock, so
 * that later tokens exceed it.
 */
final class LockTokens {
    static final Stored NONE = new Stored(0, "", -1);

    private final Requests requests;

    LockTokens(Requests requests) {
        this.requests = requests;
    }

    /**
     * The last raised token.
     *
     * @param holder the holder of that token
     * @param version the version of the token's node, or -1 if there is no such node
     */
    record Stored(long token, String holder, int version) {
        static Stored of(Requests.Data data) {
            String[] words = data.text().split(" ", -1);
            return new Stored(Long.parseLong(words[0]), words[1], data.stat().getVersion());
        }

        String text() {
            return token + " " + holder;
        }
    }

    /** Returns the token of the first place in the queue. Repeated calls return the same token. */
    Mono<Long> of(Place place, LockQueue queue) {
        if (place.token() > 0) {
            return Mono.just(place.token());
        }
        if (arePlain(place, queue)) {
            return Mono.just(place.transaction());
        }
        return stored(place.lockName(), queue).flatMap(last -> above(place, last));
    }

    /** Returns the token of a holder that has the lock in another session. */
    Mono<Long> ofAnother(AcquireCommand command, LockQueue queue, LockNode node) {
        String path = LockQueue.container(command.name()) + "/" + node.name();
        return stored(command.name(), queue)
                .flatMap(last -> last.holder.equals(command.holder().toString())
                        ? Mono.just(last.token)
                        : Mono.fromFuture(requests.read(path, false), true).map(Requests.Data::transaction));
    }

    /** Returns whether the transaction ID can serve as the token. */
    boolean arePlain(Place place, LockQueue queue) {
        return !queue.raised() && place.command().tokenAbove() == 0;
    }

    Mono<Stored> stored(String lockName, LockQueue queue) {
        return queue.raised()
                ? Mono.fromFuture(() -> requests.read(LockQueue.token(lockName), false), true)
                        .map(Stored::of)
                : Mono.just(NONE);
    }

    private Mono<Long> above(Place place, Stored last) {
        long floor = Math.max(last.token, place.command().tokenAbove());
        if (last.holder.equals(place.holder().toString())) {
            return Mono.just(last.token);
        }
        if (place.transaction() > floor) {
            return Mono.just(place.transaction());
        }
        if (floor == Long.MAX_VALUE) {
            return Mono.error(new LockBackendException(
                    place.lockName(), Kind.PERMANENT, "the fencing tokens of this lock are used up", null));
        }
        Stored raised = new Stored(floor + 1, place.holder().toString(), last.version);
        String path = LockQueue.token(place.lockName());
        return Mono.fromFuture(() -> requests.storeAndMark(place.path(), path, raised.text(), raised.version), true)
                .thenReturn(raised.token);
    }
}
