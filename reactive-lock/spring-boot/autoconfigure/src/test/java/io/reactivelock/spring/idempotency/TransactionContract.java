package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.idempotency.RunningTill.isReplay;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.idempotency.RunningTill.Order;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.ContextView;

/** The transaction of an idempotent request, on any database. */
interface TransactionContract {
    RunningTill till();

    /** Returns a statement that makes the server close its own session. */
    String endOfSession();

    /** Registers a callback that notes the outcome. */
    static Mono<Void> watch(List<Integer> outcomes, Mono<Void> afterCommit) {
        return TransactionSynchronizationManager.forCurrentTransaction()
                .doOnNext(resources -> resources.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public Mono<Void> afterCommit() {
                        return afterCommit;
                    }

                    @Override
                    public Mono<Void> afterCompletion(int status) {
                        return Mono.fromRunnable(() -> outcomes.add(status));
                    }
                }))
                .then();
    }

    private FencingGuard guard() {
        return till().context.getBean(FencingGuard.class);
    }

    private Mono<Void> announce(Order order) {
        return new TransactionalEventPublisher(till().context).publishEvent(new Till.Sold(order.id));
    }

    @Test
    @DisplayName("R1, R2, R3: all writes and listeners wait for one commit; a retry gets 409, and then the response")
    default void commitsAllWritesAndTheResponseTogether() {
        Order order = till().order();
        CompletableFuture<Void> written = new CompletableFuture<>();
        Sinks.One<String> answer = Sinks.one();
        order.handle(exchange -> order.write("repository")
                .then(till().sql
                        .sql("INSERT INTO sale VALUES ('" + order.id + "client')")
                        .then())
                .then(till().books.joining(order.write("service").then(announce(order))))
                .then(Mono.fromRunnable(() -> written.complete(null)))
                .then(answer.asMono()));

        var first = order.start(order.request());
        CompletableFuture.anyOf(written, first).join();
        assertThat(order.rows()).isEmpty();
        assertThat(Till.ANNOUNCED).doesNotContain(order.id);
        HttpResponse<String> early = order.send();
        assertThat(early.statusCode()).isEqualTo(409);
        assertThat(early.headers().firstValue("Retry-After")).isPresent();

        answer.tryEmitValue("paid");
        assertThat(first.join().body()).isEqualTo("paid");
        assertThat(isReplay(first.join())).isFalse();
        assertThat(order.rows()).containsExactly("client", "repository", "service");
        assertReplay(order, 200, "paid");
        assertThat(Till.ANNOUNCED).containsOnlyOnce(order.id);
    }

    static void assertReplay(Order order, int status, String body) {
        HttpResponse<String> replay = order.send();
        assertThat(replay.statusCode()).isEqualTo(status);
        assertThat(replay.body()).isEqualTo(body);
        assertThat(isReplay(replay)).isTrue();
        assertThat(order.runs).hasValue(1);
    }

    @Test
    @DisplayName("a failed @Transactional method loses its writes, and the 4xx of its @ExceptionHandler is stored")
    default void storesRejectionWithoutWork() {
        Order order = till().order();
        order.handle(exchange -> till().books
                .apart(order.write("audit"))
                .then(till().books
                        .joining(order.write("half").then(announce(order)).then(Mono.error(new Till.Declined())))));

        HttpResponse<String> first = order.send();
        assertThat(first.statusCode()).isEqualTo(402);
        assertThat(isReplay(first)).isFalse();
        assertReplay(order, 402, "declined");
        assertThat(order.rows()).containsExactly("audit");
        assertThat(Till.ANNOUNCED).doesNotContain(order.id);
    }

    @Test
    @DisplayName("R5: an exception rolls back, and the response of its @ExceptionHandler is stored alone")
    default void rollsBackAnAnsweredException() {
        Order order = till().order();
        order.handle(exchange -> order.write("debit").then(Mono.error(new Till.Declined())));

        assertThat(order.send().statusCode()).isEqualTo(402);
        assertThat(order.rows()).isEmpty();
        assertReplay(order, 402, "declined");
    }

    @Test
    @DisplayName("a 4xx without a failure commits its writes")
    default void commitsDeliberateRejection() {
        Order order = till().order();
        order.handle(exchange ->
                order.write("decline").thenReturn(ResponseEntity.status(402).body("no")));

        assertThat(order.send().statusCode()).isEqualTo(402);
        assertReplay(order, 402, "no");
        assertThat(order.rows()).containsExactly("decline");
    }

    @Test
    @DisplayName("a success after a failed @Transactional method becomes 500, unless NESTED has undone the failure")
    default void refusesSuccessWithoutWork() {
        Order order = till().order();
        Mono<Void> failing = till().books.joining(order.write("half").then(Mono.error(new Till.Declined())));
        order.handle(exchange -> order.write("whole")
                .then(order.runs.get() == 1 ? failing : till().books.nested(failing))
                .onErrorComplete(Till.Declined.class)
                .thenReturn("paid"));

        assertThat(order.send().statusCode()).isEqualTo(500);
        assertThat(order.rows()).isEmpty();
        assertThat(order.send().body()).isEqualTo("paid");
        assertThat(order.rows()).containsExactly("whole");
    }

    @Test
    @DisplayName("the 409 of a handler after a duplicate row is stored")
    default void storesA409AfterADuplicateRow() {
        Order order = till().order();
        order.write("taken").block(PATIENCE);
        order.handle(exchange -> order.write("taken")
                .thenReturn(ResponseEntity.ok("paid"))
                .onErrorReturn(
                        DuplicateKeyException.class, ResponseEntity.status(409).body("exists")));

        assertThat(order.send().body()).isEqualTo("exists");
        assertReplay(order, 409, "exists");
    }

    @Test
    @DisplayName("R5: an unanswered exception and a 5xx roll back, and a retry runs the handler")
    default void rollsBackAnUnhandledExceptionAndA5xx() {
        Order order = till().order();
        List<Integer> outcomes = new CopyOnWriteArrayList<>();
        order.handle(exchange -> order.write("row")
                .then(watch(outcomes, order.write("afterwards")))
                .then(
                        switch (order.runs.get()) {
                            case 1 -> Mono.error(new ResponseStatusException(HttpStatus.GONE));
                            case 2 -> Mono.just(ResponseEntity.status(502).body("upstream"));
                            default -> Mono.just(ResponseEntity.ok("paid"));
                        }));

        assertThat(order.send().statusCode()).isEqualTo(410);
        assertThat(order.send().body()).isEqualTo("upstream");
        assertThat(order.rows()).isEmpty();
        assertThat(order.send().body()).isEqualTo("paid");
        assertThat(order.rows()).containsExactly("afterwards", "row");
        assertThat(outcomes)
                .containsExactly(
                        TransactionSynchronization.STATUS_ROLLED_BACK,
                        TransactionSynchronization.STATUS_ROLLED_BACK,
                        TransactionSynchronization.STATUS_COMMITTED);
    }

    @Test
    @DisplayName("R3: a connection that breaks under the handler gets 503, but a failed statement does not")
    default void answers503IfTheConnectionBreaks() {
        Order order = till().order();
        order.handle(exchange -> order.write("row")
                .then(till().sql
                        .sql(order.runs.get() == 1 ? endOfSession() : "SELECT nonsense")
                        .then()));

        HttpResponse<String> lost = order.send();
        assertThat(lost.statusCode()).isEqualTo(503);
        assertThat(lost.headers().firstValue("Retry-After")).isPresent();
        assertThat(order.sendUntilFree().statusCode()).isEqualTo(500);
        assertThat(order.rows()).isEmpty();
    }

    @Test
    @DisplayName("a handler cannot commit early, and a statement that escapes its chain cannot commit later")
    default void refusesAnEarlyCommitAndALateStatement() {
        Order order = till().order();
        CompletableFuture<ContextView> escaped = new CompletableFuture<>();
        order.handle(exchange -> Mono.deferContextual(context -> {
            escaped.complete(context);
            return order.write("early").then(till().sql.inConnection(open -> Mono.from(open.commitTransaction())));
        }));

        assertThat(order.send().statusCode()).isEqualTo(500);
        assertThat(order.write("late").contextWrite(escaped.join()).toFuture())
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withMessageContaining("the transaction of the idempotent request has ended");
        assertThat(order.rows()).isEmpty();
    }

    @Test
    @DisplayName("A23: a lock in the handler lasts until the commit, and one in a filter covers a fenced write")
    default void acceptsALockInTheHandlerOrInAFilter() {
        Order order = till().order();
        LockClient locks = till().context.getBean(LockClient.class);
        LockRequest request = LockRequest.of(order.id);
        order.handle(exchange -> locks.withLock(request, lease -> order.write("row"))
                .then(locks.tryAcquire(request).map(free -> "free").defaultIfEmpty("held")));
        assertThat(order.send().body()).isEqualTo("held");
        assertThat(order.rows()).containsExactly("row");

        Order plain = till().order();
        Till.AROUND.put(plain.path, rest -> locks.withLock(LockRequest.of(plain.id), lease -> rest));
        plain.handle(exchange -> plain.write("row").thenReturn("paid"));
        assertThat(plain.send().body()).isEqualTo("paid");

        Order fenced = till().order();
        Till.AROUND.put(fenced.path, rest -> guard().withLock(locks, request, lease -> rest));
        fenced.handle(exchange -> till().sales.addFenced(fenced.id + "row").thenReturn("paid"));
        assertThat(fenced.send().body()).isEqualTo("paid");
        assertThat(fenced.rows()).containsExactly("row");
    }

    @Test
    @DisplayName("E1: the stale lease of an earlier filter is rejected")
    default void rejectsTheStaleLeaseOfAnEarlierFilter() {
        Order order = till().order();
        Lease lease = till().context
                .getBean(LockClient.class)
                .acquire(LockRequest.of(order.id))
                .block(PATIENCE);
        guard().advance(order.id, lease.token()).block(PATIENCE);
        guard().fenceOff(order.id, lease.token().value()).block(PATIENCE);
        Till.AROUND.put(order.path, rest -> rest.contextWrite(lease::putInto));
        order.handle(exchange -> order.write("row").thenReturn("paid"));

        assertThat(order.send().body()).contains("urn:reactive-lock:stale");
        assertThat(order.rows()).isEmpty();
    }
}
