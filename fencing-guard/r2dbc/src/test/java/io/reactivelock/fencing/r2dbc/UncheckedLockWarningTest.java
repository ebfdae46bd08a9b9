package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LogCapture;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@ChangesJvm("the loggers")
class UncheckedLockWarningTest {
    @RegisterExtension
    final LogCapture log = new LogCapture("EnclosingLeases");

    private final R2dbcFencingGuard guard =
            R2dbcFencingGuard.create(Database.shared().another().factory(), GuardContract.PATIENT);
    private final LockClient locks = LockClient.create(new ForgetfulBackend(true));

    @Test
    void warnsOnceOfAnUpdateUnderASecondFencedLock() {
        Mono<Long> update = guard.withLock(
                locks, request("inner"), lease -> guard.update("UPDATE balance SET seq = 1", statement -> statement));

        update.then(locks.withLock(request("never advanced"), lease -> update)).block(PATIENCE);
        assertThat(log.getErrContent()).isEmpty();

        guard.withLock(locks, request("outer"), lease -> update.then(update))
                .delayUntil(rows -> locks.close())
                .block(PATIENCE);
        assertThat(log.getErrContent())
                .containsOnlyOnce("enclosing lock 'outer'")
                .contains("Use write");
    }

    @Test
    void warnsOnceOfAWriteUnderTooManyLocks() {
        Mono<Void> call = guard.<Void>write(tx -> Mono.empty()).repeat(1).then();
        for (int i = 0; i < 102; i++) {
            Mono<Void> inner = call;
            call = guard.withLock(locks, request("lock " + i), lease -> inner);
        }

        call.then(locks.close()).block(PATIENCE);

        assertThat(log.getErrContent()).containsOnlyOnce("more than 100 enclosing locks");
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
    }
}
