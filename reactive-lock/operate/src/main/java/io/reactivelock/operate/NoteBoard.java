package io.reactivelock.operate;

import io.reactivelock.Holder;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.operate.LockEvent.Kind;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The descriptions of clients and the recent events, in the store's notes. A store without notes keeps neither. Notes
 * cannot be listed, so events share a fixed set of names, and a reader reads them all. (O7)
 */
record NoteBoard(LockBackend backend, ReplyTimer timer) {
    private static final Logger LOG = Loggers.getLogger(LockOperations.class);
    private static final Duration CLIENT_KEPT = Duration.ofHours(2);
    private static final Duration EVENT_KEPT = Duration.ofDays(1);
    private static final int SLOTS = 16;

    /** Keeps a reader from taking every connection of a pool. */
    private static final int CONCURRENT_READS = 2;

    Mono<Void> describe(long client, ClientInfo info) {
        NoteText text = new NoteText(info.pid(), List.of(info.application(), info.host()));
        return write(clientNote(client), 1, text, CLIENT_KEPT);
    }

    Mono<ClientInfo> client(long client) {
        return read(clientNote(client))
                .flatMap(note -> Mono.justOrEmpty(NoteText.parse(note.text(), 2)))
                .map(text -> new ClientInfo(text.fields().get(0), text.fields().get(1), text.number()));
    }

    Mono<Void> finished(Holder holder, long token, Duration kept) {
        return write(finishedNote(holder, token), 1, new NoteText(token, List.of()), kept);
    }

    /** A failure counts as "no", which only makes a wait longer. */
    Mono<Boolean> hasFinished(ListedHold hold) {
        return read(finishedNote(hold.holder(), hold.token()))
                .hasElement()
                .doOnError(failure -> LOG.warn("the note of a finished holder cannot be read", failure))
                .onErrorReturn(false);
    }

    /** Only leaders and jobs write a note with their own token, and the note of a running job starts with its outcome. */
    Mono<Boolean> isElection(ListedLock lock) {
        return read(lock.name())
                .filter(note -> lock.holds().stream().anyMatch(hold -> hold.token() == note.token()))
                .filter(note -> !note.text().startsWith("UNFINISHED "))
                .hasElement();
    }

    Mono<Void> revoked(Revocation revocation) {
        List<String> fields = List.of(revocation.name(), revocation.operator(), revocation.reason());
        return post(Kind.REVOKED, new NoteText(revocation.token(), fields));
    }

    Mono<Void> refused(StaleTokenException refusal, ClientInfo writer) {
        List<String> fields = List.of(refusal.resource(), writer.toString(), "the fence is at " + refusal.highest());
        return post(Kind.REFUSED, new NoteText(refusal.presented(), fields));
    }

    Mono<List<LockEvent>> events() {
        return Flux.just(Kind.values())
                .concatMap(kind -> Flux.range(0, SLOTS).flatMap(slot -> event(kind, slot), CONCURRENT_READS))
                .collectSortedList(Comparator.comparing(LockEvent::at).reversed())
                .onErrorStop(); // G11
    }

    private Mono<LockEvent> event(Kind kind, int slot) {
        return read(eventNote(kind, slot))
                .flatMap(note -> Mono.justOrEmpty(NoteText.parse(note.text(), 3).map(text -> {
                    List<String> fields = text.fields();
                    return new LockEvent(
                            note.since(), kind, fields.get(0), text.number(), fields.get(1), fields.get(2));
                })));
    }

    /**
     * Replaces the event in a slot. The repeated refusals of one token share their slot, and so displace little. The
     * note's token counts the writes, because the store dates a note when its token rises.
     */
    private Mono<Void> post(Kind kind, NoteText text) {
        int slot = Math.floorMod(31 * text.fields().get(0).hashCode() + Long.hashCode(text.number()), SLOTS);
        String name = eventNote(kind, slot);
        return read(name)
                .map(LockNote::token)
                .defaultIfEmpty(0L)
                .flatMap(writes -> write(name, writes + 1, text, EVENT_KEPT));
    }

    private Mono<LockNote> read(String name) {
        return Mono.justOrEmpty(backend.notes()).flatMap(notes -> timer.limited("", notes.read(name)));
    }

    private Mono<Void> write(String name, long token, NoteText text, Duration kept) {
        return Mono.justOrEmpty(backend.notes())
                .flatMap(notes -> timer.limited("", notes.write(name, token, text.format(), kept)))
                .then();
    }

    private static String clientNote(long client) {
        return "reactive-lock:client:" + HexFormat.of().toHexDigits(client, 12);
    }

    /** Uses the stand-in, so that a repeated revocation finds the note too. */
    private static String finishedNote(Holder holder, long token) {
        return "reactive-lock:finished:" + new ListedHold(holder, 1, token, Duration.ZERO, null).standIn();
    }

    private static String eventNote(Kind kind, int slot) {
        return "reactive-lock:" + kind.name().toLowerCase(Locale.ROOT) + ":" + slot;
    }
}
