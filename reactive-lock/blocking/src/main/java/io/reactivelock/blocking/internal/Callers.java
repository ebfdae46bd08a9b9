package io.reactivelock.blocking.internal;

import io.reactivelock.Lease;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which lease the code on a thread may re-enter. A thread is usually one caller, with two exceptions.
 *
 * <ul>
 *   <li>A fork-join worker that waits runs other tasks on top of its stack. They see its leases, but are not their
 *       holder. The JDK has no query for the running task, so the stack decides. (A21)
 *   <li>A task that a transaction has started belongs to the turn which that transaction keeps. (A18)
 * </ul>
 */
public final class Callers {
    private static final String HELD_LOCK = "io.reactivelock.blocking.HeldLock";

    private static final ThreadLocal<@Nullable Task> TASK = new ThreadLocal<>();

    /** The turns that the thread's transaction keeps, by their outer leases. */
    private static final ThreadLocal<@Nullable Map<Lease, Supplier<@Nullable Lease>>> KEPT = new ThreadLocal<>();

    private Callers() {}

    /**
     * A task with the leases of its submitter.
     *
     * @param own the leases that the submitter itself held
     * @param turns the turns that it enters in place of some outer leases
     */
    private record Task(Runnable underLeases, List<BoundLease> own, Map<Lease, Lease> turns) implements Runnable {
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
     * The stack of a thread. Its top part is that of the task which the pool has started last.
     *
     * @param depth the number of tasks that the pool has started
     * @param scopes the number of calls of {@code withLock} in the top part
     * @param isCarried whether a {@link Task} runs in the top part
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
                // A task that its caller invokes itself is part of that caller.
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

    /** Tells whether the thread has a lease of a lock that belongs to other code than the caller. */
    public static boolean seesForeignLease(String name) {
        Task task = TASK.get();
        if ((task == null && !(Thread.currentThread() instanceof ForkJoinWorkerThread))
                || ThreadLeases.named(name).isEmpty()) {
            return false;
        }
        Lease innermost = ThreadLeases.named(name).orElseThrow();
        TurnState turn = KnownTurns.of(innermost.token());
        if (turn == null ? !innermost.isValid() : !turn.isLockHeld()) {
            return false; // a carried task has outlasted the lock, which nobody can re-enter now
        }
        return own(task).stream().noneMatch(bound -> bound.lease().equals(innermost));
    }

    /** Returns the leases of the thread whose holder is the caller. */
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

    /** Returns a task that runs as a branch of the current caller. */
    public static Runnable carrying(Runnable task) {
        Runnable underLeases = ThreadLeases.propagating(task);
        if (underLeases.equals(task)) {
            return task;
        }
        Task running = TASK.get();
        Map<Lease, Supplier<@Nullable Lease>> kept = KEPT.get();
        if (kept == null) {
            return new Task(underLeases, own(running), running == null ? Map.of() : running.turns());
        }
        Map<Lease, Lease> turns = new HashMap<>(running == null ? Map.of() : running.turns());
        kept.forEach((outer, turn) -> {
            Lease lease = turn.get();
            TurnState state = lease == null ? null : KnownTurns.of(lease.token());
            if (lease != null && state != null && state.shareWithTask()) {
                turns.put(outer, lease);
            }
        });
        return new Task(underLeases, own(running), turns);
    }

    /** Returns the lease that a request of the caller re-enters. It may have ended. */
    public static Optional<Lease> outerLease(String name) {
        Task task = TASK.get();
        Optional<Lease> innermost = ThreadLeases.named(name);
        return task == null ? innermost : innermost.map(lease -> inPlaceOf(lease, task));
    }

    /** A task of a task can have got a turn inside a turn. */
    private static Lease inPlaceOf(Lease lease, Task task) {
        Lease turn = task.turns().get(lease);
        return turn == null ? lease : inPlaceOf(turn, task);
    }

    /** Lets the tasks that the current thread starts enter a turn, until the returned action runs on this thread. */
    public static Runnable lendToTasks(Lease outer, Supplier<@Nullable Lease> turn) {
        Map<Lease, Supplier<@Nullable Lease>> known = KEPT.get();
        Map<Lease, Supplier<@Nullable Lease>> kept = known == null ? new HashMap<>() : known;
        KEPT.set(kept);
        kept.put(outer, turn);
        return () -> {
            kept.remove(outer);
            if (kept.isEmpty()) {
                KEPT.remove();
            }
        };
    }
}
