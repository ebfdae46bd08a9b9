package io.reactivelock.chaos.fault;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Faults of members that elect a leader. Only one fault is active at a time, so that a majority can continue. */
final class MemberFaults {
    private static final int MAX_OUTAGE_MILLIS = 2_000;
    /** Longer than an election takes, so that a leader finds itself replaced. */
    private static final int MAX_STALL_MILLIS = 4_000;

    private final String server;
    private final List<Member> members;
    private final ExclusiveTarget exclusive;

    /** A member as a target. */
    record Member(LongSupplier pid, BooleanSupplier leads, Runnable kill, Runnable restart) {}

    /** A harm to one member, which completes when it is healed. */
    interface Harm {
        Mono<Void> to(Member member, RandomGenerator random);
    }

    MemberFaults(String server, List<Member> members) {
        this.server = server;
        this.members = members;
        exclusive = new ExclusiveTarget("the members of " + server);
    }

    List<Fault> all() {
        List<Fault> faults = new ArrayList<>();
        faults.addAll(ofOne("kill -9", MemberFaults::killed));
        faults.addAll(ofOne("SIGSTOP", MemberFaults::stopped));
        faults.add(FunctionFault.of(
                server + " restart of all",
                random -> exclusive.exclusively(FunctionFault.during(
                        Duration.ZERO, ofAll(member -> member.kill), ofAll(member -> member.restart)))));
        return faults;
    }

    private Mono<Void> ofAll(Function<Member, Runnable> step) {
        return Flux.fromIterable(members)
                .flatMap(member -> RedisNodes.blocking(step.apply(member)))
                .then();
    }

    /** Returns two faults with this harm: one for any member, and one for the leader. */
    List<Fault> ofOne(String kind, Harm harm) {
        return List.of(
                FunctionFault.of(server + " " + kind, random -> exclusively(random, one -> true, harm)),
                FunctionFault.of(
                        server + " " + kind + " of the leader",
                        random -> exclusively(random, one -> one.leads.getAsBoolean(), harm)));
    }

    private Mono<Void> exclusively(RandomGenerator random, Predicate<Member> which, Harm harm) {
        int first = random.nextInt(members.size());
        return exclusive.exclusively(Flux.range(first, members.size())
                .map(i -> members.get(i % members.size()))
                .publishOn(Schedulers.boundedElastic())
                .filter(which)
                .next()
                .switchIfEmpty(Mono.error(() -> new NotInjectedException("there is no leader")))
                .flatMap(member -> harm.to(member, random)));
    }

    private static Mono<Void> killed(Member member, RandomGenerator random) {
        return FunctionFault.during(
                FunctionFault.between(random, 0, MAX_OUTAGE_MILLIS),
                RedisNodes.blocking(member.kill),
                RedisNodes.blocking(member.restart));
    }

    private static Mono<Void> stopped(Member member, RandomGenerator random) {
        return ProcessSignals.stop(FunctionFault.between(random, 50, MAX_STALL_MILLIS), member.pid.getAsLong());
    }
}
