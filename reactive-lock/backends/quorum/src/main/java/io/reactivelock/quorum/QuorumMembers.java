package io.reactivelock.quorum;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The servers of a quorum, in their fixed order. */
record QuorumMembers(List<QuorumMember> all) {
    int majority() {
        return all.size() / 2 + 1;
    }

    /** Returns how many servers may fail or disagree. */
    int spare() {
        return all.size() - majority();
    }

    /** Returns the servers in order, with unresponsive servers moved to the end. */
    List<QuorumMember> answeringFirst() {
        return Stream.concat(
                        all.stream().filter(QuorumMember::isAnswering),
                        all.stream().filter(member -> !member.isAnswering()))
                .toList();
    }

    /**
     * Asks the given servers in parallel. Waits for unresponsive servers only if the others are too few.
     *
     * @param needed how many replies the caller needs
     */
    static <T> Flux<MemberReply<T>> ask(
            List<QuorumMember> members, int needed, Function<QuorumMember, Mono<MemberReply<T>>> question) {
        return Flux.defer(() -> {
            Set<QuorumMember> awaited = new HashSet<>(
                    members.stream().filter(QuorumMember::isAnswering).toList());
            if (awaited.size() < needed) {
                awaited.addAll(members);
            }
            // send all requests before reading the first reply
            List<Mono<MemberReply<T>>> replies = members.stream().map(question).toList();
            return Flux.merge(Flux.fromIterable(replies), replies.size())
                    .takeUntil(reply -> awaited.remove(reply.member()) && awaited.isEmpty());
        });
    }

    /** Asks all servers, and returns the majority's answer. Fails if neither answer has a majority. */
    Mono<Boolean> agree(String lockName, Function<QuorumMember, Mono<MemberReply<Boolean>>> question) {
        return ask(all, majority(), question).collectList().flatMap(replies -> {
            if (count(replies, true) >= majority()) {
                return Mono.just(true);
            }
            return count(replies, false) > spare()
                    ? Mono.just(false)
                    : Mono.error(MemberReply.noMajority(lockName, replies, spare()));
        });
    }

    /** Ends as soon as a majority has connected or has failed. The other servers continue to connect. */
    Mono<Void> connect() {
        return Mono.defer(() -> {
            List<MemberReply<Boolean>> replies = new ArrayList<>();
            return Flux.merge(
                            Flux.fromIterable(
                                    all.stream().map(QuorumMember::connect).toList()),
                            all.size())
                    .doOnNext(replies::add)
                    .map(reply -> count(replies, true))
                    .takeUntil(connected -> connected >= majority() || replies.size() - connected > spare())
                    .last()
                    .flatMap(connected -> connected >= majority()
                            ? Mono.empty()
                            : Mono.error(MemberReply.noMajority("connect", replies, spare())));
        });
    }

    private static long count(List<MemberReply<Boolean>> replies, boolean answer) {
        return replies.stream()
                .filter(reply -> reply.answer() != null && reply.answer() == answer)
                .count();
    }
}
