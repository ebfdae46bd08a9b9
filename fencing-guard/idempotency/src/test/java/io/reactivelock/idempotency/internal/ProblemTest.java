package io.reactivelock.idempotency.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.shared.internal.FailureReason;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProblemTest {
    @ParameterizedTest
    @CsvSource({
        "TRANSACTION_ABORTED, ignored a failed statement",
        "TRANSACTION_ENDED_BY_WORK, a statement that ends a transaction",
        "RESULT_TOO_LONG, does not fit its column"
    })
    void explainsTheReasonOfAFailureWhateverItsWording(FailureReason reason, String detail) {
        Throwable failure = reason.attachTo(new FencingGuardException(Kind.PERMANENT, "other words", null));

        assertThat(Problem.ofDatabase(failure)).hasMessageContaining(detail);
        assertThat(Problem.ofDatabase(new IllegalStateException(failure))).hasMessageContaining(detail);
    }

    @Test
    void ignoresTheWordingOfAFailure() {
        Throwable failure = new FencingGuardException(Kind.PERMANENT, "operation 'ended the transaction'", null);

        assertThat(Problem.ofDatabase(failure)).hasMessageContaining("could not be stored");
    }
}
