package io.reactivelock.testkit;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * A model of the guarded storage in docs/fencing.md. Each resource has one fence row, which a transaction locks until
 * it ends. Each commit takes the next sequence number and logs the number that it read. The store handles a request at
 * once; {@link SimulatedConnection} adds the latency.
 */
final class SimulatedStore {
    /** The limit for an idle transaction, and for the wait for a row lock. */
    private static final Duration LOCK_TIMEOUT = Duration.ofMillis(500);

    final VirtualTimeScheduler trueTime;
    private final Guarding guarding;
    private final Map<String, Row> rows = new HashMap<>();

    SimulatedStore(VirtualTimeScheduler trueTime, Guarding guarding) {
        this.trueTime = trueTime;
        this.guarding = guarding;
    }

    /**
     * One accepted update.
     *
     * @param sequence its position in the log
     * @param previous the position of the update that its writer had read
     * @param token the writer's token
     * @param operation the update's id
     */
    record Commit(long sequence, long previous, FencingToken token, long operation) {}

    /** A transaction that waits for a row lock. */
    private record Waiter(Transaction transaction, Runnable locked) {}

    private static final class Row {
        @Nullable
        FencingToken fence;

        final List<Commit> log = new ArrayList<>();
        final Queue<Waiter> waiting = new ArrayDeque<>();

        @Nullable
        Transaction locked;
    }

    /** The server refused a token that is below the fence, or equal to it but from another holder. */
    static final class Stale extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final long highest;

        Stale(long presented, long highest) {
            super(presented + " is stale, the highest is " + highest, null, false, false);
            this.highest = highest;
        }
    }

    /** The server gave up, and nothing was written. */
    static final class Aborted extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Aborted(String why) {
            super(why, null, false, false);
        }
    }

    /** The server's side of one transaction. It ends with a commit, a rollback or the idle timeout. */
    final class Transaction {
        private final Row row;
        private @Nullable FencingToken raised;
        private @Nullable Commit write;
        private boolean ended;
        private int activity;

        private Transaction(Row row) {
            this.row = row;
            resetIdleTimeout();
        }

        /** Restarts the idle timeout. (E13) */
        private void resetIdleTimeout() {
            int now = ++activity;
            onTimeout(() -> {
                if (activity == now) {
                    end();
                }
            });
        }

        private boolean isEnded(Consumer<RuntimeException> refuse) {
            if (ended) {
                refuse.accept(new Aborted("the transaction was ended by the server"));
            } else {
                resetIdleTimeout();
            }
            return ended;
        }

        /** Locks the fence row until the transaction ends, and compares the token with it. */
        void check(FencingToken token, Runnable passed, Consumer<RuntimeException> refuse) {
            if (isEnded(refuse)) {
                return;
            }
            Runnable locked = () -> {
                FencingToken fence = row.fence;
                if (fence != null && isRefused(token, fence)) {
                    end();
                    refuse.accept(new Stale(token.value(), fence.value()));
                } else {
                    raised = copy(token);
                    passed.run();
                }
            };
            if (row.locked == null || row.locked == this) {
                row.locked = this;
                locked.run();
            } else {
                Waiter waiter = new Waiter(this, locked);
                row.waiting.add(waiter);
                onTimeout(() -> {
                    if (row.waiting.remove(waiter)) {
                        refuse.accept(new Aborted("the row lock was not free in time"));
                        end();
                    }
                });
            }
        }

        /** Reads the sequence number of the latest commit. */
        void read(Consumer<Long> sequence, Consumer<RuntimeException> refuse) {
            if (!isEnded(refuse)) {
                sequence.accept((long) row.log.size());
            }
        }

        void write(
                long previous, FencingToken token, long operation, Runnable done, Consumer<RuntimeException> refuse) {
            if (!isEnded(refuse)) {
                write = new Commit(0, previous, copy(token), operation);
                done.run();
            }
        }

        void commit(Runnable done, Consumer<RuntimeException> refuse) {
            if (isEnded(refuse)) {
                return;
            }
            FencingToken token = raised;
            if (token != null) {
                row.fence = token;
            }
            Commit commit = write;
            if (commit != null) {
                row.log.add(new Commit(row.log.size() + 1L, commit.previous, commit.token, commit.operation));
            }
            end();
            done.run();
        }

        /** Ends the transaction and discards its uncommitted changes. */
        void end() {
            ended = true;
            activity++;
            row.waiting.removeIf(waiter -> waiter.transaction == this);
            if (row.locked == this) {
                row.locked = null;
                Waiter next = row.waiting.poll();
                if (next != null) {
                    row.locked = next.transaction;
                    next.locked.run();
                }
            }
        }
    }

    private void onTimeout(Runnable then) {
        trueTime.schedule(then, LOCK_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }

    Transaction begin(String resource) {
        return new Transaction(row(resource));
    }

    /** Returns true if a plain read, without the row lock, accepts the token. */
    boolean looksGood(String resource, FencingToken token) {
        FencingToken fence = row(resource).fence;
        return fence == null || !isRefused(token, fence);
    }

    boolean isIdle() {
        return rows.values().stream().allMatch(row -> row.locked == null && row.waiting.isEmpty());
    }

    private Row row(String resource) {
        return rows.computeIfAbsent(resource, unseen -> new Row());
    }

    /** Stores only the value, as a database does. A nested call's own token object would keep its client reachable. */
    private static FencingToken copy(FencingToken token) {
        Holder holder = new Holder(token.holder().high(), token.holder().low());
        return new FencingToken(token.value(), holder, token.lock());
    }

    private boolean isRefused(FencingToken token, FencingToken fence) {
        return token.value() < fence.value()
                || (token.value() == fence.value()
                        && !token.holder().equals(fence.holder())
                        && guarding != Guarding.NOT_STRICT);
    }

    /** Returns a description of each violation in the accepted updates. (E1, E3, D1, D3) */
    Set<String> judge(Set<Long> acknowledged, Set<Long> refused) {
        Set<String> wrong = new HashSet<>();
        Set<Long> accepted = new HashSet<>();
        rows.forEach((resource, row) -> {
            Map<Long, FencingToken> holders = new HashMap<>();
            long highest = 0;
            for (Commit commit : row.log) {
                accepted.add(commit.operation);
                if (commit.previous != commit.sequence - 1) {
                    wrong.add("lost update: " + resource + " " + commit);
                }
                if (commit.token.value() < highest) {
                    wrong.add("stale write accepted: " + resource + " " + commit + " after " + highest);
                }
                highest = Math.max(highest, commit.token.value());
                FencingToken other = holders.putIfAbsent(commit.token.value(), commit.token);
                if (other != null && !other.equals(commit.token)) {
                    wrong.add("one token, two holders: " + resource + " " + commit);
                }
            }
        });
        acknowledged.stream()
                .filter(operation -> !accepted.contains(operation))
                .forEach(operation -> wrong.add("acknowledged but not stored: operation " + operation));
        refused.stream()
                .filter(accepted::contains)
                .forEach(operation -> wrong.add("refused but stored: operation " + operation));
        return wrong;
    }
}
