package io.reactivelock.idempotency.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import io.reactivelock.idempotency.IdempotencyOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

class IntakeTest {
    private static final int MIB = 1024 * 1024;

    private final Map<String, String> results = new ConcurrentHashMap<>();
    private final List<String> started = new CopyOnWriteArrayList<>();
    private final List<RequestOutcome> outcomes = new CopyOnWriteArrayList<>();
    private final Sinks.Empty<Void> slowService = Sinks.empty();
    private final IdempotencyOptions options = IdempotencyOptions.defaults()
            .maxQueueTime(Duration.ofHours(1))
            .observer(new FencingGuardObserver() {
                @Override
                public void requestEnded(String consumer, RequestOutcome outcome) {
                    outcomes.add(outcome);
                }
            });

    private Intake intake(IdempotencyOptions settings, int poolSize) {
        return new Intake(
                settings,
                poolSize,
                new Intake.Store(id -> Mono.fromSupplier(() -> results.get(id)), (id, text) -> text));
    }

    private CompletableFuture<Integer> send(Intake intake, String key, Mono<Void> work) {
        Intake.Ticket small = intake.admit(0);
        small.close();
        return send(intake, small, key, work);
    }

    private CompletableFuture<Integer> send(Intake intake, Intake.Ticket ticket, String key, Mono<Void> work) {
        Attempt attempt = new Attempt(options, null, key, AttemptTest.request("POST", "/", ""));
        Mono<String> transaction = work.doFirst(() -> started.add(key)).then(Mono.fromSupplier(() -> {
            attempt.begin(List.of());
            return results.computeIfAbsent(
                    attempt.operation(), id -> attempt.answer(new Response(201, List.of(), new byte[0]), false));
        }));
        return intake.serve(attempt, ticket, transaction, Runnable::run)
                .map(Response::status)
                .toFuture();
    }

    @Test
    @DisplayName(
            "R11: requests use four fifths of the pool, further requests wait in order, and a replay does not wait")
    void keepsConnectionsFree() {
        Intake intake = intake(options, 5);
        send(intake, "done", Mono.empty()).join();
        List<CompletableFuture<Integer>> slow = new ArrayList<>();
        for (String key : List.of("a", "b", "c", "d", "e", "gone", "f")) {
            slow.add(send(intake, key, slowService.asMono()));
        }
        slow.remove(5).cancel(true);
        slow.remove(0).cancel(true);

        assertThat(send(intake, "done", Mono.empty()).join()).isEqualTo(201);
        assertThat(started).containsExactly("done", "a", "b", "c", "d");
        assertThat(outcomes).containsExactly(RequestOutcome.FIRST_RUN, RequestOutcome.REPLAY);

        slowService.tryEmitEmpty();
        assertThat(slow).map(CompletableFuture::join).containsOnly(201);
        assertThat(started).containsExactly("done", "a", "b", "c", "d", "e", "f");
        assertThat(results).hasSize(7);
    }

    @Test
    @DisplayName("R11: a request gets 503 after its time in the queue, and never runs")
    void limitsTheWait() {
        Intake intake = intake(options.maxQueueTime(Duration.ofMillis(1)), 1);
        var _ = send(intake, "slow", slowService.asMono());

        assertThat(send(intake, "late", Mono.empty()).join()).isEqualTo(503);

        slowService.tryEmitEmpty();
        assertThat(started).containsExactly("slow");
        assertThat(outcomes).containsExactly(RequestOutcome.OVERLOAD, RequestOutcome.FIRST_RUN);
    }

    @Test
    @DisplayName("R11: large bodies and the queue leave memory for a replay")
    void limitsTheMemory() {
        Intake intake = intake(options.maxMemory(4 * MIB), 1);
        send(intake, "done", Mono.empty()).join();
        var _ = send(intake, "slow", slowService.asMono());
        Intake.Ticket first = intake.admit(MIB);
        intake.admit(MIB);
        assertThatThrownBy(() -> intake.admit(MIB)).hasMessageContaining("too many requests");
        for (int i = 0; i < 64; i++) {
            intake.admit(0);
        }

        assertThat(send(intake, "new", Mono.empty()).join()).isEqualTo(503);
        assertThat(send(intake, "done", Mono.empty()).join()).isEqualTo(201);

        first.close();
        first.close();
        intake.admit(MIB / 2);
        assertThatThrownBy(() -> intake.admit(MIB / 2)).hasMessageContaining("too many requests");
    }

    @Test
    @DisplayName("R11: a small replay does not wait for the look-ups of large requests")
    void servesSmallReplaysApart() {
        CompletableFuture<Void> stuck = new CompletableFuture<>();
        Intake.Store store = new Intake.Store(
                id -> Mono.fromSupplier(() -> results.get(id))
                        .switchIfEmpty(Mono.<String>never().doFirst(() -> stuck.complete(null))),
                (id, text) -> text);
        Intake intake = new Intake(options, 1, store);
        send(intake, "done", Mono.empty()).join();
        var slow = send(intake, "slow", slowService.asMono());
        var large = send(intake, intake.admit(MIB), "large", Mono.empty());
        stuck.join();

        assertThat(send(intake, "done", Mono.empty()))
                .succeedsWithin(Duration.ofMinutes(1))
                .isEqualTo(201);
        assertThat(List.of(slow, large)).noneMatch(CompletableFuture::isDone);
    }
}
