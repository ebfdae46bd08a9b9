package io.reactivelock.blocking.internal;

import io.reactivelock.Lease;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.TurnState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which lease the running code may re-enter. That is normally its thread's lease, with two exceptions:
 *
 * <ul>
 *   <li>A waiting fork-join worker runs other tasks on its own stack. They see its leases, but do not hold them. The
 *       JDK does not expose the running task, so this class inspects the stack. (A21)
 *   <li>A task started inside a transaction re-enters the nested lease that the transaction holds. (A18)
 * </ul>
 */
public final class Callers {
    private static final String HELD_LOCK = "io.reactivelock.blocking.HeldLock";

    private static final ThreadLocal<@Nullable Task> TASK = new ThreadLocal<>();

    /** The nested leases that this thread's transaction holds until it completes, by outer lease. */
    private static final ThreadLocal<@Nullable Map<Lease, Supplier<@Nullable Lease>>> TRANSACTION_LEASES =
            new ThreadLocal<>();

    private Callers() {}

    /**
     * A task that runs under its submitter's leases.
     *
     * @param own the leases that the submitter itself held
     * @param nestedLeases the nested lease to re-enter instead of each outer lease
     */
    private record Task(Runnable underLeases, List<BoundLease> own, Map<Lease, Lease> nestedLeases)
            implements Runnable {
        @Override
        public void run() {
            Task below = TASK.get();
            TASK.set(this);
            try {
                underLeases.run();
            } finally {
                if (below == null) {
                    TASK.remove();
                } else {
                    TASK.set(below);
                }
            }
        }
    }

    /**
     * A summary of a thread's stack. The current task is the one that the fork-join pool has started last.
     *
     * @param depth the number of tasks on the stack that the pool has started
     * @param scopes the number of {@code withLock} calls in the current task
     * @param isCarried whether the current task is running a {@link Task}
     */
    private record Stack(int depth, int scopes, boolean isCarried) {
        private static final Stack UNSHARED = new Stack(0, Integer.MAX_VALUE, true);

        static Stack ofThread() {
            return Thread.currentThread() instanceof ForkJoinWorkerThread
                    ? StackWalker.getInstance().walk(Stack::read)
                    : UNSHARED;
        }

        private static Stack read(Stream<StackWalker.StackFrame> frames) {
            int depth = 0;
            int scopes = 0;
            boolean isCarried = false;
            boolean startsTask = false;
            for (Iterator<StackWalker.StackFrame> all = frames.iterator(); all.hasNext(); ) {
                StackWalker.StackFrame frame = all.next();
                String type = frame.getClassName();
                // A task that is invoked directly, rather than by the pool, counts as part of its caller.
                depth += startsTask && type.startsWith(ForkJoinPool.class.getName()) ? 1 : 0;
                startsTask = type.equals(ForkJoinTask.class.getName())
                        && frame.getMethodName().equals("doExec");
                if (depth == 0) {
                    scopes += type.equals(HELD_LOCK) && frame.getMethodName().equals("run") ? 1 : 0;
                    isCarried |= type.equals(Task.class.getName());
                }
            }
            return new Stack(depth, scopes, isCarried);
        }
    }

    /** Returns the number of fork-join tasks on the current thread's stack. */
    static int depth() {
        return Stack.ofThread().depth();
    }

    /** Returns whether the thread has a lease on this lock that belongs to another task. */
    public static boolean isHeldByAnotherTask(String name) {
        Task task = TASK.get();
        if ((task == null && !(Thread.currentThread() instanceof ForkJoinWorkerThread))
                || ThreadLeases.named(name).isEmpty()) {
            return false;
        }
        Lease innermost = ThreadLeases.named(name).orElseThrow();
        TurnState nested = KnownTurns.of(innermost.token());
        if (nested == null ? !innermost.isValid() : !nested.isLockHeld()) {
            return false; // a propagated task has outlived the lock, which nobody can re-enter now
        }
        return own(task).stream().noneMatch(bound -> bound.lease().equals(innermost));
    }

    /** Returns those of the thread's leases that the current task holds. */
    private static List<BoundLease> own(@Nullable Task task) {
        List<BoundLease> all = ThreadLeases.all();
        if (task == null && !(Thread.currentThread() instanceof ForkJoinWorkerThread)) {
            return all;
        }
        Stack stack = Stack.ofThread();
        ThreadLeases thread = ThreadLeases.open();
        List<BoundLease> own = new ArrayList<>(task != null && stack.isCarried() ? task.own() : List.of());
        int scopes = stack.scopes();
        for (int i = all.size() - 1; i >= 0; i--) {
            BoundLease bound = all.get(i);
            if (bound.owner == thread
                    && (bound.depth == BoundLease.SCOPED ? scopes-- > 0 : bound.depth >= stack.depth())) {
                own.add(bound);
            }
        }
        return own;
    }

    /** Wraps a task so that it can re-enter the caller's locks on another thread. */
    public static Runnable carrying(Runnable task) {
        Runnable underLeases = ThreadLeases.propagating(task);
        if (underLeases.equals(task)) {
            return task;
        }
        Task running = TASK.get();
        Map<Lease, Supplier<@Nullable Lease>> kept = Objects.requireNonNullElse(TRANSACTION_LEASES.get(), Map.of());
        Map<Lease, Lease> nestedLeases = new HashMap<>(running == null ? Map.of() : running.nestedLeases());
        kept.forEach((outer, nested) -> {
            Lease lease = nested.get();
            TurnState state = lease == null ? null : KnownTurns.of(lease.token());
            if (lease != null && state != null && state.shareWithTask()) {
                nestedLeases.put(outer, lease);
            }
        });
        return new Task(underLeases, own(running), nestedLeases);
    }

    /** Returns the lease that a reentrant request for this lock would re-enter. It may have ended. */
    public static Optional<Lease> outerLease(String name) {
        Task task = TASK.get();
        Optional<Lease> innermost = ThreadLeases.named(name);
        return task == null ? innermost : innermost.map(lease -> resolveNested(lease, task));
    }

    /** Resolves a lease to its innermost nested lease. A task started by another task can have several levels. */
    private static Lease resolveNested(Lease lease, Task task) {
        Lease nested = task.nestedLeases().get(lease);
        return nested == null ? lease : resolveNested(nested, task);
    }

    /** Shares a nested lease with the tasks that this thread starts, until it runs the returned action. */
    public static Runnable shareWithTasks(Lease outer, Supplier<@Nullable Lease> nested) {
        Map<Lease, Supplier<@Nullable Lease>> known = TRANSACTION_LEASES.get();
        Map<Lease, Supplier<@Nullable Lease>> kept = known == null ? new HashMap<>() : known;
        TRANSACTION_LEASES.set(kept);
        kept.put(outer, nested);
        return () -> {
            kept.remove(outer);
            if (kept.isEmpty()) {
                TRANSACTION_LEASES.remove();
            }
        };
    }
}
