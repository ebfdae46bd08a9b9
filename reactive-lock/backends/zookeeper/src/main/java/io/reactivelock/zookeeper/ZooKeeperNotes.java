package io.reactivelock.zookeeper;

import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.BadVersionException;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.KeeperException.NodeExistsException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Stores notes in persistent nodes, because a note outlives its client. ZooKeeper does not expire such nodes. Each new
 * note therefore checks a few others and deletes the expired ones, so that at most about half of all notes are expired.
 */
final class ZooKeeperNotes implements LockNotes {
    /** The number of other notes that a new note checks. */
    private static final int TIDIED = 2;

    private final CurrentSession<LockSession> sessions;

    ZooKeeperNotes(CurrentSession<LockSession> sessions) {
        this.sessions = sessions;
    }

    private <T> Mono<T> call(String name, Function<Requests, Mono<T>> request) {
        return sessions.call(name, locks -> request.apply(locks.session.requests));
    }

    @Override
    public Mono<LockNote> read(String name) {
        NotePath path = NotePath.of(name);
        return call(
                name,
                requests -> stored(requests, path)
                        .filterWhen(note -> lasts(requests, path, note))
                        .map(StoredNote::note));
    }

    private static Mono<StoredNote> stored(Requests requests, NotePath path) {
        return requests.read(path.node(), false)
                .map(data -> StoredNote.of(path, data))
                .onErrorResume(NoNodeException.class, none -> Mono.empty());
    }

    /** Emits whether the note is unexpired. Writes to the container to learn the servers' time. */
    private static Mono<Boolean> lasts(Requests requests, NotePath path, StoredNote note) {
        return requests.write(path.container(), "", Requests.ANY_VERSION)
                .map(stat -> stat.getMtime() < note.keptUntil());
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        StoredNote note = new StoredNote(token, 0, kept.plusNanos(999_999).toMillis(), text, 0, 0);
        return call(name, requests -> write(requests, NotePath.of(name), note));
    }

    private static Mono<Boolean> write(Requests requests, NotePath path, StoredNote note) {
        return stored(requests, path)
                .flatMap(last -> last.token() <= note.token()
                        ? replace(requests, path, last, note)
                        : lasts(requests, path, last)
                                .flatMap(stays -> stays ? Mono.just(false) : replace(requests, path, last, note)))
                .switchIfEmpty(Mono.defer(() -> create(requests, path, note)))
                // Another client wrote first.
                .onErrorResume(BadVersionException.class, changed -> write(requests, path, note))
                .onErrorResume(NodeExistsException.class, created -> write(requests, path, note));
    }

    private static Mono<Boolean> replace(Requests requests, NotePath path, StoredNote last, StoredNote note) {
        return requests.write(path.node(), note.after(last).text(), last.version())
                .map(written -> true)
                .onErrorResume(NoNodeException.class, removed -> create(requests, path, note));
    }

    private static Mono<Boolean> create(Requests requests, NotePath path, StoredNote note) {
        Mono<Requests.Created> create = requests.create(path.node(), note.text(), CreateMode.PERSISTENT);
        Mono<Void> createParents = requests.createIfMissing(LockQueue.ROOT, CreateMode.PERSISTENT)
                .then(requests.createIfMissing(path.container(), CreateMode.CONTAINER));
        return create.onErrorResume(NoNodeException.class, first -> createParents.then(create))
                .flatMap(created -> tidy(requests, path).thenReturn(true));
    }

    /** Deletes a few expired notes. Failures are ignored, because the new note is already stored. */
    private static Mono<Void> tidy(Requests requests, NotePath path) {
        return requests.children(path.container())
                .flatMapMany(children -> Flux.fromIterable(some(children.names())))
                .map(path::sibling)
                .concatMap(other -> stored(requests, other)
                        .filterWhen(note -> lasts(requests, other, note).map(stays -> !stays))
                        .flatMap(over -> requests.delete(other.node(), over.version())))
                .onErrorComplete()
                .then();
    }

    private static List<String> some(List<String> names) {
        List<String> shuffled = new ArrayList<>(names);
        Collections.shuffle(shuffled, ThreadLocalRandom.current());
        return shuffled.subList(0, Math.min(TIDIED, names.size()));
    }
}
