package io.reactivelock.generated.connections;

import io.reactivelock.Lease;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.connections.Accepted.Effect;
import io.reactivelock.generated.connections.Sequence.Step;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.IntPredicate;

/** Runs sequences on long-lived pools and leases. Each run leaves the data and the sessions as it has found them. */
final class Runner<S extends Side> implements AutoCloseable {
    private final Tables tables;
    private final Wrapping wrapping;
    private final Leases leases;
    private final Map<Setup<S>, Instance> instances = new HashMap<>();

    /** A call that never returns keeps its thread, and the test goes on. */
    private final ExecutorService threads = Executors.newCachedThreadPool(daemons("holder"));

    Runner(Tables tables, Wrapping wrapping) {
        this.tables = tables;
        this.wrapping = wrapping;
        this.leases = new Leases(tables.database());
    }

    static ThreadFactory daemons(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /** A client and its leases. */
    private final class Instance {
        final Client<S> client;
        final Lease valid = leases.acquire();
        final Lease stale = leases.acquire();
        final Lease staleAndUnused = leases.acquire();
        Lease newest = leases.acquire();

        Instance(Setup<S> setup) {
            client = setup.open(tables, wrapping);
            client.advance(valid);
            client.advance(stale);
            leases.supersede(stale);
            leases.supersede(staleAndUnused);
        }

        void close() {
            Set.of(valid, stale, staleAndUnused, newest).forEach(leases::release);
            client.close();
        }
    }

    private Instance instance(Sequence<S> sequence) {
        return instances.computeIfAbsent(sequence.setup(), Instance::new);
    }

    Run bare(Sequence<S> sequence, IntPredicate isLeftOut) {
        return new Play(sequence, null, false, isLeftOut).run();
    }

    Run valid(Sequence<S> sequence) {
        Instance instance = instance(sequence);
        if (sequence.isFirstUse()) {
            instance.newest = leases.next(instance.newest);
        }
        return new Play(sequence, sequence.isFirstUse() ? instance.newest : instance.valid, false, step -> false).run();
    }

    Run stale(Sequence<S> sequence) {
        Instance instance = instance(sequence);
        if (sequence.startsStale()) {
            Lease lease = sequence.isFirstUse() ? instance.staleAndUnused : instance.stale;
            return new Play(sequence, lease, true, step -> false).run();
        }
        Lease lease = leases.acquire();
        if (!sequence.isFirstUse()) {
            instance.client.advance(lease);
        }
        Run run = new Play(sequence, lease, true, step -> false).run();
        leases.release(lease);
        return run;
    }

    /** One run in progress. */
    private final class Play {
        private final Sequence<S> sequence;
        private final Lease lease;
        private final boolean turnsStale;
        private final IntPredicate isLeftOut;
        private final Client<S> client;
        private final Map<Integer, S> sides = new TreeMap<>();
        private final Run run = new Run();

        Play(Sequence<S> sequence, Lease lease, boolean turnsStale, IntPredicate isLeftOut) {
            this.sequence = sequence;
            this.lease = lease;
            this.turnsStale = turnsStale;
            this.isLeftOut = isLeftOut;
            this.client = instance(sequence).client;
        }

        Run run() {
            run.frozen = tables.initial();
            try {
                Patience.await("the end of the sequence", CompletableFuture.runAsync(this::playAndRecover, threads));
            } catch (RuntimeException e) {
                run.breakdown = e;
            }
            if (run.breakdown != null || run.damage != null) {
                instances.remove(sequence.setup()).close();
            }
            run.contents = tables.takeContents();
            return run;
        }

        private void playAndRecover() {
            try {
                client.run(lease, this::play);
            } catch (Exception e) {
                throw e instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
            }
            try {
                run.returned = client.recover(turnsStale, sequence.changesSettings());
            } catch (Exception e) {
                run.damage = e;
            }
        }

        private void play(Client.Lender<S> lender) throws Exception {
            if (sequence.lock() > 0) {
                borrow(lender);
                play(0, sequence.lock());
                run.frozen = tables.contents();
            }
            lender.lock(() -> {
                borrow(lender);
                play(sequence.lock(), sequence.steps().size());
                sides.values().forEach(side -> run.outcomes.add(Side.outcome(side, Side::close)));
            });
        }

        private void borrow(Client.Lender<S> lender) throws Exception {
            for (Step<S> step : sequence.steps()) {
                if (!sides.containsKey(step.side())) {
                    sides.put(step.side(), lender.borrow(step.side()));
                }
            }
        }

        private void play(int from, int to) throws Exception {
            for (int index = from; index < to; index++) {
                Call<S> call = sequence.steps().get(index).call();
                S side = sides.get(sequence.steps().get(index).side());
                if (isLeftOut.test(index)) {
                    side.leaveOut();
                    if (side.isInTransaction()) {
                        run.leftOutOfTransaction.add(index);
                    }
                    run.outcomes.add(null);
                } else if (turnsStale && index + 1 == sequence.takeover() && !sequence.startsStale()) {
                    run.outcomes.add(tables.rival().takingOver(this::takeOver, () -> call(side, call, false)));
                } else {
                    boolean isStale = turnsStale && index >= Math.max(sequence.lock(), sequence.takeover());
                    run.outcomes.add(call(side, call, isStale));
                }
            }
        }

        private void takeOver() {
            leases.supersede(lease);
            run.frozen = tables.contents();
        }

        /** Only the change of an unchecked call itself is accepted, and only if no other change precedes it. */
        private Outcome call(S side, Call<S> call, boolean isStale) {
            boolean mayWrite = isStale
                    && call.mayBe(Effect.UNCHECKED)
                    && Side.outcome(side, own -> own.see(own.isAutoCommit()))
                            .values()
                            .contains("true")
                    && tables.contents().equals(run.frozen);
            Outcome outcome = Side.outcome(side, call.action());
            if (mayWrite && !tables.contents().equals(run.frozen)) {
                run.frozen = tables.contents();
                run.accepted.add(call.accepted());
            }
            return outcome;
        }
    }

    @Override
    public void close() {
        instances.values().forEach(Instance::close);
        leases.close();
        threads.shutdownNow();
    }
}
