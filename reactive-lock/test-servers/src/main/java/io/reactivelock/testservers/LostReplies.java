package io.reactivelock.testservers;

import io.reactivelock.testservers.TcpFaults.Cut;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;

/**
 * A series of calls that each lose one reply: the first reply in the first call, the second in the next, until a call
 * needs no more. One of the calls therefore loses the reply to its effect, however many round trips precede it. The
 * series runs once for each sequel of the loss: the driver may repeat its request, the network refuses it, or the
 * server does.
 */
public final class LostReplies {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Ends the refusal for a driver that waits for the server instead of failing. */
    private static final Duration LONGEST_REFUSAL = Duration.ofSeconds(1);

    private static final int MOST_CALLS = 50;

    private final TcpProxy proxy;
    private final List<Refusal> sequels = new ArrayList<>();

    /**
     * One call on fresh data.
     *
     * @param call the call, which connects only through the proxy
     * @param check compares the call's first signal with the stored data, after the recovery
     * @param <T> type of the call's value
     */
    public record Trial<T>(Mono<T> call, Consumer<Signal<T>> check) {}

    /**
     * Creates the series.
     *
     * @param proxy the proxy between the driver and its server
     * @param refusals the states in which the server rejects a repeated request
     */
    public LostReplies(TcpProxy proxy, List<Refusal> refusals) {
        this.proxy = proxy;
        sequels.add(new Refusal("no refusal", () -> {}, () -> {}));
        sequels.add(new Refusal("refused connections", proxy::refuse, proxy::heal));
        sequels.addAll(refusals);
    }

    /**
     * Runs the series, and blocks until it has ended.
     *
     * @param trials prepares each call, on a healthy network whose earlier connections were cut
     * @param <T> type of the call's value
     */
    public <T> void run(Supplier<Trial<T>> trials) {
        sequels.forEach(sequel -> run(trials, sequel));
    }

    private <T> void run(Supplier<Trial<T>> trials, Refusal sequel) {
        int forwarded = 0;
        for (int calls = 0; calls < MOST_CALLS; calls++) {
            Trial<T> trial = trials.get();
            Mono<Signal<T>> outcome = trial.call().materialize().cache();
            boolean lost = loseReply(forwarded, outcome, sequel);
            Signal<T> signal = Objects.requireNonNull(outcome.block(PATIENCE));
            try {
                trial.check().accept(signal);
            } catch (AssertionError | RuntimeException e) {
                String fault = "lost reply " + (forwarded + 1) + ", then " + sequel.name();
                throw new AssertionError(fault + ": " + signal + ": " + e.getMessage(), e);
            }
            if (lost) {
                forwarded++;
            } else if (!signal.isOnError()) {
                return;
            }
        }
        throw new AssertionError("none of " + MOST_CALLS + " calls succeeded without a lost reply");
    }

    /** Returns false if the call ended before that reply. */
    private boolean loseReply(int forwarded, Mono<?> outcome, Refusal sequel) {
        proxy.holdReplies();
        try {
            long seen = proxy.replyBytes();
            for (int reply = 0; reply < forwarded; reply++) {
                if (!getsReply(seen, outcome)) {
                    return false;
                }
                seen = proxy.replyBytes();
                proxy.stepReplies();
            }
            if (!getsReply(seen, outcome)) {
                return false;
            }
            refuseAfterCut(outcome, sequel);
            return true;
        } finally {
            proxy.heal();
        }
    }

    private boolean getsReply(long seen, Mono<?> outcome) {
        Mono<Boolean> reply = proxy.whenReplyBytes(seen + 1).thenReturn(true);
        return Boolean.TRUE.equals(
                Mono.firstWithSignal(outcome.thenReturn(false), reply).block(PATIENCE));
    }

    private void refuseAfterCut(Mono<?> outcome, Refusal sequel) {
        sequel.begin().run();
        try {
            proxy.cut(Cut.RESET);
            proxy.releaseReplies();
            outcome.take(LONGEST_REFUSAL).block(PATIENCE);
        } finally {
            sequel.end().run();
        }
    }
}
