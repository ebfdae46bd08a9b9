package io.reactivelock.quorum;

import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/**
 * Replicates notes to all servers. Writes and reads both need a majority, so a read sees a note of the latest holder. A
 * server that missed this holder's last write may return its earlier text; the most frequent text wins.
 */
final class QuorumNotes implements LockNotes {
    private final QuorumMembers members;

    QuorumNotes(QuorumMembers members) {
        this.members = members;
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        return Mono.defer(() -> members.agree(
                name, member -> member.ask(name, () -> notes(member).write(name, token, text, kept))));
    }

    @Override
    public Mono<LockNote> read(String name) {
        return QuorumMembers.ask(
                        members.all(), members.majority(), member -> member.ask(name, () -> find(member, name)))
                .collectList()
                .flatMap(replies -> {
                    List<Optional<LockNote>> answers = replies.stream()
                            .flatMap(reply -> Stream.ofNullable(reply.answer()))
                            .toList();
                    return answers.size() < members.majority()
                            ? Mono.error(MemberReply.noMajority(name, replies, members.spare()))
                            : Mono.justOrEmpty(latest(
                                    answers.stream().flatMap(Optional::stream).toList()));
                });
    }

    private static Mono<Optional<LockNote>> find(QuorumMember member, String name) {
        return notes(member).read(name).map(Optional::of).defaultIfEmpty(Optional.empty());
    }

    private static LockNotes notes(QuorumMember member) {
        return member.backend.notes().orElseThrow();
    }

    private static Optional<LockNote> latest(List<LockNote> notes) {
        long token = notes.stream().mapToLong(LockNote::token).max().orElse(0);
        List<LockNote> latest =
                notes.stream().filter(note -> note.token() == token).toList();
        return latest.stream()
                .max(Comparator.comparingInt(note -> Collections.frequency(texts(latest), note.text())))
                .map(note -> new LockNote(token, earliest(latest), note.text()));
    }

    private static List<String> texts(List<LockNote> notes) {
        return notes.stream().map(LockNote::text).toList();
    }

    private static Instant earliest(List<LockNote> notes) {
        return notes.stream()
                .map(LockNote::since)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }
}
