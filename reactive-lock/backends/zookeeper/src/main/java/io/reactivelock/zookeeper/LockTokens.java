package io.reactivelock.zookeeper;

import io.reactivelock.shared.internal.StoreErrors;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.zookeeper.QueueRequests.OwnNode;
import reactor.core.publisher.Mono;

/**
 * Assigns fencing tokens. A holder's token is the ID of the transaction that created its node, which exceeds the IDs of
 * all earlier holders. If a request needs a higher token, the token is raised and stored permanently with the lock, so
 * that later tokens exceed it.
 */
final class LockTokens {
    private static final Stored NONE = new Stored(0, "", -1);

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

    /** Emits the token of a lock's first node, after raising it if necessary. A repeat emits the same token. */
    Mono<Long> assign(AcquireCommand command, OwnNode first, boolean raised) {
        String holder = command.holder().toString();
        return stored(command.name(), raised).flatMap(last -> {
            long floor = Math.max(last.token, command.tokenAbove());
            if (last.holder.equals(holder)) {
                return Mono.just(last.token);
            }
            if (first.transaction() > floor) {
                return Mono.just(first.transaction());
            }
            if (floor == Long.MAX_VALUE) {
                return Mono.error(StoreErrors.noTokens(command.name()));
            }
            Stored next = new Stored(floor + 1, holder, last.version);
            return requests.storeAndMark(first.path(), LockQueue.token(command.name()), next.text(), last.version)
                    .thenReturn(next.token);
        });
    }

    /** Emits the token of a holder that has the lock in another session. */
    Mono<Long> ofFirst(String lockName, LockQueue queue) {
        LockNode first = queue.nodes().get(0);
        return stored(lockName, queue.raised())
                .flatMap(last -> last.holder.equals(first.holder().toString())
                        ? Mono.just(last.token)
                        : requests.read(first.path(lockName), false).map(Requests.Data::transaction));
    }

    Mono<Stored> stored(String lockName, boolean raised) {
        return raised ? requests.read(LockQueue.token(lockName), false).map(Stored::of) : Mono.just(NONE);
    }
}
