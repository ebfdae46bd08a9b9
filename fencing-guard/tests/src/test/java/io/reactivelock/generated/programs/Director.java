package io.reactivelock.generated.programs;

import static io.reactivelock.generated.Patience.await;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.Seeds;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Runs programs on one database, one at a time, and judges them.
 *
 * <p>A first holder calls an entry point with the program as its work. When that call has ended, a next holder calls
 * the same entry point, and its work waits. The director reads the table inside that wait, and again at the end. If
 * the program has let a {@link Usurper} advance the fence, the table must also stay as that usurper has read it.
 */
final class Director implements AutoCloseable {
    private final Database database;
    private final Ledger ledger;
    private final Target.Factory targets;
    private final Function<Target, Map<String, EntryPoint>> entryPoints;
    private final InMemoryLockBackend backend = InMemoryLockBackend.create();
    private final LockClient locks = LockClient.create(backend);
    private Instance first;
    private Instance other;
    private @Nullable Usurper usurper;
    private int runs;

    private record Instance(Target target, Map<String, EntryPoint> entryPoints) {}

    Director(Database database, Target.Factory targets, Function<Target, Map<String, EntryPoint>> entryPoints) {
        this.database = database;
        this.ledger = new Ledger(database);
        this.targets = targets;
        this.entryPoints = entryPoints;
        connect();
        await("the schema", first.target().createSchema());
    }

    private void connect() {
        int slot = ledger.newSlot();
        first = instance(slot);
        other = instance(slot);
    }

    private Instance instance(int slot) {
        Target target = targets.create(database, locks, slot);
        return new Instance(target, entryPoints.apply(target));
    }

    /** Returns the program of a seed. The entry points take turns. */
    Program program(long seed) {
        List<String> names = first.entryPoints().keySet().stream().sorted().toList();
        return Generator.program(seed, first.target(), names.get(Math.floorMod(Seeds.round(seed), names.size())));
    }

    Report run(Program program) {
        Report report = new Run(program, ++runs).report();
        if (!report.faults().isEmpty()) {
            // a faulty run can leave its connection in any state
            disconnect();
            connect();
        }
        return report;
    }

    /** Describes a failure with its smallest program. A stuck program stays as it is, because each trial takes long. */
    String explain(long seed, Report report, Fault fault) {
        Program program = program(seed);
        Program smallest = fault == Fault.STUCK
                ? program
                : Shrinker.shrink(program, candidate -> run(candidate).faults().contains(fault));
        return database.pair() + ", seed " + seed + ": " + report.faults() + "\n" + report.evidence()
                + "\nThe smallest program with " + fault + ": " + smallest;
    }

    /** Creates the usurper at its first use, because only some targets have its guard on their class path. */
    private synchronized Usurper usurper() {
        if (usurper == null) {
            usurper = new Usurper(database);
        }
        return usurper;
    }

    private void disconnect() {
        first.target().close();
        other.target().close();
    }

    @Override
    public synchronized void close() {
        disconnect();
        if (usurper != null) {
            usurper.close();
        }
        await("the end of the lock client", locks.close());
    }

    private final class Run {
        private final Program program;
        private final int number;
        private final String name;
        private final Scene scene = new Scene();
        private final Journal journal = new Journal();
        private final Caller caller = new Caller(first.target().canCancel(), this::takeOver);
        private final SilentTakeover silentTakeover = new SilentTakeover(this::usurp);
        private final CompletableFuture<Void> nextMayCommit = new CompletableFuture<>();

        Run(Program program, int number) {
            this.program = program;
            this.number = number;
            this.name = "run:" + number;
        }

        Report report() {
            try {
                return play();
            } catch (Patience.Exhausted e) {
                return aborted(Fault.STUCK, e);
            } finally {
                nextMayCommit.complete(null);
                scene.reach(Moment.NEXT_END);
            }
        }

        private Report play() {
            Outcome outcome = caller.call(first.entryPoints().get(program.entryPoint()), name, this::work);
            Optional<List<Ledger.Row>> usurped = silentTakeover.end();
            scene.reach(Moment.CALL_END);
            // the lock service knows nothing of the usurper's token, so the next holder needs another resource
            CompletableFuture<Mono<Void>> next = beginNext(usurped.isPresent() ? name + "+" : name);
            List<Ledger.Row> read = ledger.rows(number);
            scene.reach(Moment.NEXT_READ);
            scene.settle();
            nextMayCommit.complete(null);
            Mono<Void> nextResult = await("the next holder's commit", next);
            scene.reach(Moment.NEXT_END);
            scene.settle();
            try {
                await("the connection", nextResult.then(first.target().drain()));
            } catch (Patience.Exhausted e) {
                throw e;
            } catch (RuntimeException e) {
                return aborted(Fault.NEXT_HOLDER_FAILED, e);
            }
            return judge(outcome, usurped, read, ledger.rows(number));
        }

        private Mono<Void> work(Statements statements) {
            Leaves leaves = new Leaves(statements, row -> ledger.write(number, row), scene, journal, silentTakeover);
            return caller.limit(leaves.anchor(program.work())
                            .then(program.style().run(program.work(), leaves, caller::interrupt)))
                    .doOnSuccess(done -> journal.noteWorkSucceeded())
                    .doFinally(signal -> scene.reach(Moment.WORK_END));
        }

        private boolean takeOver() {
            boolean possible = program.takeover() && backend.heldBy(name).isPresent();
            if (possible) {
                backend.endLease(name);
            }
            return possible;
        }

        private List<Ledger.Row> usurp() {
            usurper().advance(name, backend.lastToken(name) + 1);
            return ledger.rows(number);
        }

        /** Waits until the next holder is in its work or has failed, and returns its later result. */
        private CompletableFuture<Mono<Void>> beginNext(String nextName) {
            CompletableFuture<Void> working = new CompletableFuture<>();
            CompletableFuture<Void> call = (program.sameConnection() ? first : other)
                    .entryPoints()
                    .get(program.entryPoint())
                    .call(nextName, statements -> {
                        working.complete(null);
                        return Mono.fromFuture(nextMayCommit, true);
                    })
                    .then()
                    .toFuture();
            CompletableFuture<Mono<Void>> result = call.handle((done, error) -> Mono.fromFuture(call));
            await("the next holder's work", CompletableFuture.anyOf(working, result));
            // The first holder has committed this operation id, so the next holder needs another id.
            return working.isDone() || call.isCompletedExceptionally() ? result : beginNext(nextName + "+");
        }

        private Report judge(
                Outcome outcome, Optional<List<Ledger.Row>> usurped, List<Ledger.Row> read, List<Ledger.Row> rows) {
            Set<Integer> present = Ledger.numbers(rows);
            Set<Fault> faults = EnumSet.noneOf(Fault.class);
            if (!rows.stream().allMatch(Ledger.Row::checked)) {
                faults.add(Fault.UNCHECKED);
            }
            if (rows.size() != read.size() || journal.hasConfirmedLate()) {
                faults.add(Fault.LATE);
            }
            if (usurped.isPresent() && rows.size() != usurped.get().size()) {
                faults.add(Fault.STALE);
            }
            if (outcome == Outcome.COMMITTED && !present.containsAll(journal.confirmed())) {
                faults.add(Fault.FALSE_SUCCESS);
            }
            // a usurper can end the session during its commit, and the driver's error then leaves the outcome open
            boolean mayBeCutOff = usurped.isPresent() && journal.hasWorkSucceeded() && !caller.wasRefused();
            if (outcome == Outcome.FAILED && !mayBeCutOff && present.contains(Ledger.ANCHOR)) {
                faults.add(Fault.FALSE_FAILURE);
            }
            boolean wasDisturbed = caller.wasInterrupted() || usurped.isPresent();
            if (outcome != Outcome.COMMITTED && journal.deservesCommit() && !wasDisturbed) {
                faults.add(Fault.NEEDLESS_FAILURE);
            }
            faults.retainAll(first.target().excludes(program.entryPoint()));
            String evidence = "outcome " + outcome + ", error " + caller.error() + "\nconfirmed " + journal.confirmed()
                    + usurped.map(its -> ", read by the usurper " + Ledger.numbers(its))
                            .orElse("")
                    + ", read by the next holder " + Ledger.numbers(read) + ", at the end " + present + ", unchecked "
                    + Ledger.numbers(rows.stream().filter(row -> !row.checked()).toList());
            return new Report(faults, outcome, journal.hasStrayWrite(), usurped.isPresent(), evidence);
        }

        private Report aborted(Fault fault, RuntimeException cause) {
            String evidence = cause + "\nconfirmed " + journal.confirmed() + ", the work has "
                    + (scene.hasReached(Moment.WORK_END) ? "ended" : "not ended");
            return new Report(EnumSet.of(fault), Outcome.UNKNOWN, journal.hasStrayWrite(), false, evidence);
        }
    }
}
