package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import java.time.Duration;
import java.util.function.Predicate;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import reactor.core.publisher.Mono;

/** The contracts' expectations of a backend's replies. */
final class Replies {
    private Replies() {}

    static Granted grant(AttemptResult result) {
        assertThat(result).isInstanceOf(Granted.class);
        return (Granted) result;
    }

    static long token(AttemptResult result) {
        return grant(result).token();
    }

    /** Asserts that a call fails permanently. */
    static AbstractThrowableAssert<?, ? extends Throwable> assertRefused(ThrowingCallable call) {
        return assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT));
    }

    /** Repeats an attempt until it is granted, and returns the token. */
    static long pollGrant(ContractTime time, Mono<AttemptResult> attempt) {
        return token(poll(time, attempt, Granted.class::isInstance));
    }

    /** Repeats a call until it has the expected result. */
    static <T> T poll(ContractTime time, Mono<T> call, Predicate<T> isExpected) {
        return time.await(call.filter(isExpected)
                .repeatWhenEmpty(tries -> tries.delayElements(Duration.ofMillis(5), time.scheduler())));
    }
}
