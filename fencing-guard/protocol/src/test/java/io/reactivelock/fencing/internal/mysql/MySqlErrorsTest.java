package io.reactivelock.fencing.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The guard classifies error numbers with the table of the lock backend. */
class MySqlErrorsTest {
    private final MySqlErrors errors =
            new MySqlErrors(error -> error instanceof Numbered known ? known.number : MySqlErrors.NONE);

    @ParameterizedTest
    @CsvSource({
        "1015, TRANSIENT, false",
        "1412, TRANSIENT, false",
        "1615, TRANSIENT, false",
        "3032, TRANSIENT, true",
        "4031, TRANSIENT, true",
        "9001, UNKNOWN, true",
        "1142, PERMANENT, false"
    })
    void classifiesAFailedCommit(int number, Kind kind, boolean endsConnection) { // E9
        Throwable error = new Numbered(number);

        assertThat(((FencingGuardException) errors.translateGuardError("advance", Stage.COMMIT, error)).kind())
                .isEqualTo(kind);
        assertThat(errors.endsConnection(error)).isEqualTo(endsConnection);
    }

    @ParameterizedTest
    @CsvSource({"OPEN, TRANSIENT", "COMMIT, UNKNOWN"})
    void aFullDiskIsRetryableOnlyBeforeTheCommit(Stage stage, Kind kind) { // E9
        assertThat(((FencingGuardException) errors.translateUserError("write", stage, new Numbered(1021))).kind())
                .isEqualTo(kind);
    }

    @Test
    void aWrongPasswordInsideADriversErrorIsPermanent() { // E9
        Throwable wrapped = new IllegalStateException("cannot connect", new Numbered(1045));

        assertThat(((FencingGuardException) errors.ofConnecting("advance", wrapped)).kind())
                .isEqualTo(Kind.PERMANENT);
    }

    @Test
    void aLostAdvanceIsAStaleToken() { // E2
        MySqlErrors notAdvanced = new MySqlErrors(error -> 31102);
        FencingToken token = new FencingToken(7, new Holder(1, 1));
        Throwable lost = new IllegalStateException("the fence has lost its advance to this token");
        Throwable forgotten = new IllegalStateException("the resource has no fence row");

        assertThat(notAdvanced.ofFence("write", "a", token, lost))
                .isInstanceOf(StaleTokenException.class)
                .hasMessageContaining("acquire the lock again");
        assertThat(notAdvanced.ofFence("write", "a", token, forgotten)).isSameAs(forgotten);
    }

    private static final class Numbered extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final int number;

        Numbered(int number) {
            this.number = number;
        }
    }
}
