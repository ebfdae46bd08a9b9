package io.reactivelock.redis;

import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.protocol.AsyncCommand;
import io.reactivelock.LockBackendException;
import io.reactivelock.redis.LockCommand.Pending;
import io.reactivelock.redis.ScriptKeys.Scope;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import reactor.util.concurrent.Queues;

/**
 * Sends commands in the order of their submission, in batches. While few batches are in flight, a command is sent at
 * once. Otherwise commands wait for the next reply and are then sent together. So a lone command is never delayed, and
 * a busy connection makes few calls.
 *
 * <p>One thread at a time sends, in a drain loop, and takes over the commands that other threads submit meanwhile.
 * Steps that can call a subscriber are collected as callbacks, and run after the loop. Commands that a subscriber
 * submits during a delivery, such as a release in {@code onNext}, are sent together when the delivery ends.
 *
 * <p>An attempt that finds the connection idle may leave as a {@link Shortcut}. If the server declines it, the command
 * is repeated in a batch. A later command on the same lock starts that repeat at once, and so cannot overtake it.
 * Batches save keys in a similar way, as {@link LeanBatches}.
 */
final class CommandBatcher {
    final ScriptKeys keys;
    private final LazyConnection<? extends StatefulConnection<String, String>> connection;
    private final MasterCheck master;
    private final RedisScript script;
    private final Shortcuts shortcuts = new Shortcuts();

    private final Queue<Pending<?>> submitted =
            Queues.<Pending<?>>unboundedMultiproducer().get();
    private final Queue<Rejected> rejected = new ConcurrentLinkedQueue<>();
    private final AtomicReference<@Nullable Throwable> connectFailure = new AtomicReference<>();
    private final AtomicInteger inFlight = new AtomicInteger();

    /** The drain loop's work counter. The thread that raises it from 0 is the sender. */
    private final AtomicInteger sendRequests = new AtomicInteger();

    // The sender alone uses these five. All unwritten calls are from lastSender.
    private final Deque<Pending<?>> waiting = new ArrayDeque<>();
    private final Deque<RedisCall> unwritten = new ArrayDeque<>();
    private final LeanBatches lean = new LeanBatches();
    private @Nullable Thread lastSender;

    /** The last shortcut, while its command may need a repeat. */
    private @Nullable Shortcut shortcut;

    private volatile boolean connecting;
    private volatile @Nullable Thread delivering;

    /**
     * A batch that the server has rejected without running it, so that it is safe to repeat.
     *
     * @param narrower the keys to declare next time; null if the server did not know the script
     */
    private record Rejected(CommandBatch batch, @Nullable Scope narrower) {
        List<CommandBatch> retries() {
            return narrower == null ? List.of(batch.withScriptText()) : batch.split(narrower);
        }
    }

    CommandBatcher(
            LazyConnection<? extends StatefulConnection<String, String>> connection,
            MasterCheck master,
            ScriptKeys keys,
            RedisScript script) {
        this.connection = connection;
        this.master = master;
        this.keys = keys;
        this.script = script;
    }

    void submit(Pending<?> pending) {
        submitted.offer(pending);
        drain();
    }

    /** Classifies a command's failure, and reports it to the connection, which leaves a server that rejects writes. */
    LockBackendException failure(String lockName, Throwable error) {
        connection.failed(error);
        return RedisErrors.map(lockName, connection.server(), error);
    }

    private void drain() {
        if (delivering == Thread.currentThread()) {
            return;
        }
        for (List<Runnable> callbacks = sendLoop(); !callbacks.isEmpty(); callbacks = sendLoop()) {
            List<Runnable> due = callbacks;
            whileDelivering(() -> due.forEach(Runnable::run));
        }
    }

    /** Marks this thread, so that the commands that subscribers submit meanwhile leave together afterwards. */
    private void whileDelivering(Runnable delivery) {
        delivering = Thread.currentThread();
        try {
            delivery.run();
        } finally {
            delivering = null;
        }
    }

    /** Sends, unless another thread is the sender. Returns the callbacks to run. */
    private List<Runnable> sendLoop() {
        List<Runnable> callbacks = List.of();
        if (sendRequests.getAndIncrement() == 0) {
            int seen = 1;
            do {
                if (hasWork()) {
                    callbacks = callbacks.isEmpty() ? new ArrayList<>(1) : callbacks;
                    sendOrFail(callbacks);
                }
                seen = sendRequests.addAndGet(-seen);
            } while (seen != 0);
        }
        return callbacks;
    }

    private boolean hasWork() {
        return !submitted.isEmpty()
                || !waiting.isEmpty()
                || !rejected.isEmpty()
                || connectFailure.get() != null
                || (shortcut != null && shortcut.isDeclined())
                || lean.hasSettled();
    }

    private void sendOrFail(List<Runnable> callbacks) {
        takeSubmitted();
        lean.retire(waiting);
        Throwable failure = connectFailure.getAndSet(null);
        if (failure != null) {
            failAll(failure, callbacks);
        }
        if (waiting.isEmpty() && rejected.isEmpty()) {
            return;
        }
        StatefulConnection<String, String> opened = connection.opened();
        if (opened == null || connection.isDown()) {
            if (!connecting) {
                connecting = true;
                callbacks.add(this::connect);
            }
            return;
        }
        if (wouldOvertake()) {
            return;
        }
        Throwable refusal = master.refusal(opened);
        if (refusal == null) {
            sendRetries(opened, callbacks);
            sendShortcut(opened, callbacks);
            sendWaiting(opened, callbacks);
        } else {
            connection.expectReply();
            failAll(connection.explain(opened, refusal), callbacks);
        }
    }

    private void takeSubmitted() {
        for (Pending<?> pending = submitted.poll(); pending != null; pending = submitted.poll()) {
            // Without an order of calls, a repeat could arrive after the commands that follow the shortcut's reply.
            if (shortcut != null
                    && shortcut.sharesLockWith(pending)
                    && keys.topology().isOrdered()) {
                retire(shortcut);
            }
            waiting.add(pending);
        }
        if (shortcut != null && (shortcut.isDeclined() || shortcut.pending.isEnded())) {
            retire(shortcut);
        }
    }

    /** Repeats the shortcut's command, unless it has ended. Attempts are safe to repeat. (A2) */
    private void retire(Shortcut last) {
        shortcut = null;
        if (!last.pending.isEnded()) {
            last.pending.markRepeated(last);
            waiting.addFirst(last.pending);
        }
    }

    /** Lettuce would buffer the calls until it reconnects, so a long outage would fill the memory. (G7) */
    private void failAll(Throwable reason, List<Runnable> callbacks) {
        List<Pending<?>> failed = List.copyOf(waiting);
        waiting.clear();
        callbacks.add(() -> failed.forEach(pending -> pending.fail(reason)));
        for (Rejected next = rejected.poll(); next != null; next = rejected.poll()) {
            CommandBatch batch = next.batch();
            callbacks.add(() -> batch.fail(reason));
        }
    }

    /**
     * Netty writes a call from its own thread at once, but queues a call from any other thread. So a thread may send
     * only after its own batches, or after batches that are written. Otherwise the next reply resumes the sending. (A4)
     */
    private boolean wouldOvertake() {
        RedisCall first = unwritten.peek();
        while (first != null && first.isWritten()) {
            unwritten.remove();
            first = unwritten.peek();
        }
        return first != null && lastSender != Thread.currentThread();
    }

    private void sendRetries(StatefulConnection<String, String> opened, List<Runnable> callbacks) {
        for (Rejected next = rejected.poll(); next != null; next = rejected.poll()) {
            next.retries().forEach(batch -> sendBatch(batch, opened, callbacks));
        }
    }

    /** Needs an idle connection, because the shortcut would overtake an earlier batch that the server rejects. */
    private void sendShortcut(StatefulConnection<String, String> opened, List<Runnable> callbacks) {
        if (waiting.size() == 1 && shortcut == null && lean.isEmpty() && inFlight.get() == 0 && rejected.isEmpty()) {
            shortcut = shortcuts.find(waiting.element());
            if (shortcut != null && waiting.remove().assignTo(shortcut)) {
                send(shortcut, opened, callbacks);
            }
        }
    }

    private void sendWaiting(StatefulConnection<String, String> opened, List<Runnable> callbacks) {
        RedisTopology topology = keys.topology();
        int maxSize = topology.maxBatchSize;
        while (canTakeNext() && (inFlight.get() < topology.maxBatchesInFlight || waiting.size() >= maxSize)) {
            CommandBatch batch =
                    new CommandBatch(script, true, keys, topology.scope(), Math.min(waiting.size(), maxSize));
            while (batch.size() < maxSize && canTakeNext()) {
                batch.include(waiting.remove());
            }
            if (!keys.hasLegacy()) {
                lean.consider(batch);
            }
            sendBatch(batch, opened, callbacks);
        }
    }

    private boolean canTakeNext() {
        return !waiting.isEmpty() && !lean.delays(waiting.element());
    }

    private void sendBatch(CommandBatch batch, StatefulConnection<String, String> opened, List<Runnable> callbacks) {
        if (batch.size() > 0) {
            send(batch, opened, callbacks);
        }
    }

    @SuppressWarnings("CatchingUnchecked") // even after an Error of the driver, the commands need an answer
    private void send(RedisCall call, StatefulConnection<String, String> opened, List<Runnable> callbacks) {
        inFlight.incrementAndGet();
        connection.expectReply();
        AsyncCommand<String, String, String> sent;
        try {
            sent = call.send(opened);
        } catch (Throwable refused) {
            callbacks.add(() -> settle(call, null, refused));
            return;
        }
        if (keys.topology().isOrdered()) {
            unwritten.add(call);
            lastSender = Thread.currentThread();
        }
        // The call may have ended already, and then onComplete delivers at once.
        callbacks.add(() -> sent.onComplete((reply, error) -> ended(call, reply, error)));
    }

    private void connect() {
        connection.get().subscribe(this::failIfDown, this::connectFailed, this::connectEnded);
    }

    private void failIfDown(StatefulConnection<String, String> opened) {
        if (connection.isDown()) {
            connection.expectReply();
            connectFailure.set(RedisErrors.notConnected(opened));
        }
    }

    private void connectFailed(Throwable error) {
        connectFailure.set(error);
        connectEnded();
    }

    private void connectEnded() {
        connecting = false;
        drain();
    }

    private void ended(RedisCall call, @Nullable String reply, @Nullable Throwable error) {
        connection.ended(call.connection(), error);
        if (reply == null || master.isMaster()) {
            settle(call, reply, error);
        } else {
            master.confirm(reply).subscribe(valid -> settle(call, valid, null), e -> settle(call, null, e));
        }
    }

    /** Queues a rejected call for a retry, or delivers its outcome. Then sends the commands that have waited. */
    private void settle(RedisCall call, @Nullable String reply, @Nullable Throwable error) {
        boolean isRetried = call instanceof CommandBatch batch
                ? queueRetry(batch, reply, error)
                : shortcuts.declines((Shortcut) call, reply, error);
        inFlight.decrementAndGet();
        if (!isRetried) {
            if (delivering == Thread.currentThread()) {
                deliver(call, reply, error);
                return; // the enclosing delivery drains
            }
            whileDelivering(() -> deliver(call, reply, error));
        }
        drain();
    }

    /** Returns false if the batch needs no retry. */
    private boolean queueRetry(CommandBatch batch, @Nullable String reply, @Nullable Throwable error) {
        if (batch.isLean()) {
            return LeanBatches.settle(batch, reply, error);
        }
        Scope narrower = error == null ? null : keys.narrow(batch.scope, error);
        if (error instanceof RedisNoScriptException || narrower != null) {
            return rejected.add(new Rejected(batch, narrower));
        }
        shortcuts.learnFrom(batch, reply);
        return false;
    }

    private void deliver(RedisCall call, @Nullable String reply, @Nullable Throwable error) {
        if (connection.isReplaced(call.connection())) {
            call.fail(RedisErrors.replaced());
        } else if (reply != null) {
            call.complete(reply);
        } else {
            call.fail(error == null ? new IllegalStateException("Redis answered nothing") : error);
        }
    }
}
