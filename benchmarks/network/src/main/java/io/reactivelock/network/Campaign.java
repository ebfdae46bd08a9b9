package io.reactivelock.network;

import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BinaryOperator;

/** Plays the faults in a random order, each once before any repeats, and judges safety and liveness. */
final class Campaign {

    /** A fault outlasts the limit of a stall by this time, so that the healing cannot hide a stall. */
    private static final Duration BEYOND_LIMIT = Duration.ofSeconds(3);

    /** The work counts as normal again when no counter has stalled for this time. */
    private static final Duration CALM = Duration.ofSeconds(4);

    private final Plan plan;
    private final Lab lab;
    private final PrintStream out;
    private final Random random;

    private final Map<Fault, Integer> played = new EnumMap<>(Fault.class);
    private final Map<Fault, Stall> during = new EnumMap<>(Fault.class);
    private final Map<Fault, Stall> after = new EnumMap<>(Fault.class);
    private final List<String> violations = new ArrayList<>();

    /** The judgement of a run. */
    record Verdict(List<String> violations, List<String> voidBecause) {}

    Campaign(Plan plan, Lab lab, PrintStream out) {
        this.plan = plan;
        this.lab = lab;
        this.out = out;
        this.random = new Random(plan.seed());
    }

    Verdict run() {
        lab.clients().forEach(client -> client.order(Client.WORK));
        Commands.await("the first writes", this::isCalm);
        Leftovers leftovers = new Leftovers(lab);
        long start = System.nanoTime();
        List<Fault> next = new ArrayList<>();
        while (System.nanoTime() - start < plan.time().toNanos()) {
            if (next.isEmpty()) {
                next.addAll(plan.faults());
                Collections.shuffle(next, random);
            }
            play(next.remove(0), lab.clients().get(random.nextInt(lab.clients().size())));
        }
        lab.clients().forEach(client -> client.order(Client.REST));
        violations.addAll(leftovers.afterSettling());
        List<Call> calls = lab.clients().stream()
                .flatMap(client -> client.calls().stream())
                .toList();
        Ledger ledger = Ledger.of(calls, Ledger.journal(lab.postgres()));
        if (!ledger.isSafe()) {
            violations.add("the guard has not protected the data");
        }
        List<Periods.Run> runs = new ArrayList<>();
        lab.clients().forEach(client -> runs.addAll(client.runs()));
        JobVerdict jobs = JobVerdict.of(calls, runs);
        if (!jobs.keepsLimit()) {
            violations.add("a period of a job had more runs than attempts");
        }
        List<String> voidBecause = new ArrayList<>(jobs.missingEvidence());
        if (ledger.overwrittenInControl() == 0) {
            voidBecause.add("the control without a guard has lost no update");
        }
        report(ledger, jobs, voidBecause);
        return new Verdict(List.copyOf(violations), voidBecause);
    }

    private void play(Fault fault, Client victim) {
        fault.begin(lab, victim);
        long begun = System.nanoTime();
        Commands.pause(plan.limit().plus(BEYOND_LIMIT));
        List<Client> healthy = lab.clients().stream()
                .filter(client -> client != victim || !fault.cutsVictimOff)
                .toList();
        Stall ofHealthy = longest(healthy, begun);
        fault.end(lab, victim);
        long healed = System.nanoTime();
        Commands.pause(CALM);
        Commands.within(plan.limit(), this::isCalm);
        Stall ofAll = longest(lab.clients(), healed);

        out.println(fault + " of " + victim.host() + ": " + ofHealthy + ", and after the healing " + ofAll);
        played.merge(fault, 1, Integer::sum);
        judge(during, fault, ofHealthy, "during");
        judge(after, fault, ofAll, "after");
    }

    private void judge(Map<Fault, Stall> longest, Fault fault, Stall stall, String when) {
        longest.merge(fault, stall, BinaryOperator.maxBy(Stall.BY_LENGTH));
        if (stall.length().compareTo(plan.limit()) > 0) {
            violations.add("a stall of " + stall + " " + when + " " + fault);
        }
    }

    private boolean isCalm() {
        return longest(lab.clients(), System.nanoTime() - CALM.toNanos())
                        .length()
                        .compareTo(CALM)
                < 0;
    }

    private static Stall longest(List<Client> clients, long since) {
        long now = System.nanoTime();
        return clients.stream()
                .map(client -> Stall.longest(client.host().toString(), client.calls(), since, now))
                .max(Stall.BY_LENGTH)
                .orElseThrow();
    }

    private void report(Ledger ledger, JobVerdict jobs, List<String> voidBecause) {
        out.printf(
                "%nLongest stalls in seconds, with a lease time of %d s:%n",
                plan.lease().toSeconds());
        out.printf("%-32s %5s %14s %17s%n", "fault", "times", "healthy hosts", "after the healing");
        during.forEach((fault, stall) -> out.printf(
                "%-32s %5d %14d %17d%n",
                fault,
                played.get(fault),
                stall.length().toSeconds(),
                after.getOrDefault(fault, stall).length().toSeconds()));
        out.printf(
                "%n%d confirmed writes: %d missing, %d overwritten, %d stored despite a promise of no effect.%n",
                ledger.written(), ledger.missing(), ledger.overwritten(), ledger.denied());
        out.println("The control without a guard has lost " + ledger.overwrittenInControl() + " updates.");
        jobs.lines().forEach(out::println);
        voidBecause.forEach(reason -> out.println("VOID: " + reason));
        violations.forEach(violation -> out.println("VIOLATION: " + violation));
    }
}
