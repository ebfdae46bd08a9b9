package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.FenceErrors;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PostgresErrorsTest {
    @ParameterizedTest
    @CsvSource({
        "40001, TRANSIENT, TRANSIENT", // serialisation failure
        "40P01, TRANSIENT, TRANSIENT", // deadlock
        "55P03, TRANSIENT, TRANSIENT", // lock not available
        "57014, TRANSIENT, TRANSIENT", // statement time-out
        "53300, TRANSIENT, TRANSIENT", // too many connections
        "53100, TRANSIENT, TRANSIENT", // disk full
        "40003, UNKNOWN, UNKNOWN", // statement completion unknown
        "25006, PERMANENT, PERMANENT", // read only
        "25P02, PERMANENT, PERMANENT", // in failed transaction
        "08006, TRANSIENT, UNKNOWN", // connection failure
        "25P03, TRANSIENT, TRANSIENT", // idle-in-transaction time-out: before the commit was read
        "25P04, TRANSIENT, UNKNOWN", // transaction time-out
        "57P01, TRANSIENT, UNKNOWN", // shutdown
        "57P02, TRANSIENT, UNKNOWN", // crash
        "57P03, TRANSIENT, TRANSIENT", // starting up
        "57P05, TRANSIENT, TRANSIENT", // idle-session time-out
        "25P01, PERMANENT, PERMANENT", // no transaction
        "FG002, PERMANENT, PERMANENT", // no fence row
        "FG003, PERMANENT, PERMANENT", // a check in a savepoint
        "FG004, PERMANENT, PERMANENT", // not advanced
        "FG005, PERMANENT, PERMANENT", // an enforced table
        "FG006, PERMANENT, PERMANENT", // an attempt to lower a fence
        "FG007, PERMANENT, PERMANENT", // a transaction that passed no check
        "FG008, PERMANENT, PERMANENT", // a token above the maximum
        "FG009, PERMANENT, PERMANENT", // an object of another role
    })
    void classifiesEachSqlStateBeforeAndAtTheCommit(String state, Kind open, Kind commit) { // E4, E9
        assertThat(kind(Stage.OPEN, state)).isEqualTo(open);
        assertThat(kind(Stage.COMMIT, state)).isEqualTo(commit);
    }

    @Test
    void onlyALockTimeoutMeansARunningAttempt() { // T10
        Throwable error = new IllegalStateException("words");

        assertThat(errors("55P03").ofOperation("test", error))
                .hasCause(error)
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.isStillRunning()).isTrue());
        assertThat(errors("40P01").ofOperation("test", error)).isSameAs(error);
        assertThat(errors("57014").ofOperation("test", error)).isSameAs(error);
    }

    @Test
    void aProtocolViolationHasAnUnknownOutcomeOnlyAtTheCommit() { // E9
        Throwable error = new IllegalStateException("words");

        assertThat(errors("08P01").translateUserError("test", Stage.OPEN, error))
                .isSameAs(error);
        assertThat(kind(errors("08P01").translateGuardError("test", Stage.OPEN, error)))
                .isEqualTo(Kind.PERMANENT);
        // A proxy reports this state when it loses its server.
        assertThat(kind(Stage.COMMIT, "08P01")).isEqualTo(Kind.UNKNOWN);
    }

    @Test
    void aFailureToConnectIsTransientExceptForAWrongPassword() { // E9
        Throwable pool = new IllegalStateException("the pool is full");

        assertThat(kind(new PostgresErrors(e -> null).ofConnecting("test", pool)))
                .isEqualTo(Kind.TRANSIENT);
        assertThat(kind(new PostgresErrors(e -> FenceErrors.LOST).ofConnecting("test", pool)))
                .isEqualTo(Kind.TRANSIENT);
        assertThat(kind(new PostgresErrors(e -> "28P01").ofConnecting("test", pool)))
                .isEqualTo(Kind.PERMANENT);
    }

    @ParameterizedTest
    @CsvSource({"23505", "42601", "22012", "P0001", "42P01", "42883"})
    void passesOnErrorsOfTheUsersSql(String state) {
        Throwable error = new IllegalStateException("relation \"orders\" does not exist");

        assertThat(errors(state).translateUserError("test", Stage.COMMIT, error))
                .isSameAs(error);
        assertThat(kind(errors(state).translateGuardError("test", Stage.COMMIT, error)))
                .isEqualTo(Kind.PERMANENT);
    }

    @Test
    void passesOnErrorsWithoutASqlState() {
        PostgresErrors errors = new PostgresErrors(e -> null);
        Throwable error = new IllegalStateException("work");

        assertThat(errors.translateGuardError("test", Stage.OPEN, error)).isSameAs(error);
        assertThat(errors.translateUserError("test", Stage.OPEN, error)).isSameAs(error);
    }

    @ParameterizedTest
    @CsvSource({"42P01", "42883"})
    void aMissingTableOrFunctionPointsToCreateSchema(String state) {
        Throwable error = new IllegalStateException("relation \"fencing_guard\" does not exist");

        assertThat(errors(state).translateUserError("test", Stage.COMMIT, error))
                .hasMessageContaining("createSchema()");
    }

    @Test
    void aStaleTokenIsReadFromTheMessage() { // E1
        Throwable error = new IllegalStateException("token 5 of resource \"a\"b\" is stale: the highest is 9");

        assertThat(errors("FG001").translateUserError("test", Stage.OPEN, error))
                .isInstanceOf(StaleTokenException.class)
                .hasMessage("token 5 of resource 'a\"b' is stale: the highest is 9"
                        + "; acquire the lock again, and read the current state before you write");
        assertThat(kind(Stage.OPEN, "FG001")).isEqualTo(Kind.PERMANENT);
    }

    @Test
    void aLockTimeoutAtTheFenceNamesTheEarlierHolder() { // E13
        Throwable error = new IllegalStateException("words");

        assertThat(errors("55P03").ofFence("test", error)).hasMessageContaining("an earlier holder's transaction");
        assertThat(errors("40001").ofFence("test", error)).isSameAs(error);
    }

    @ParameterizedTest
    @CsvSource({"08006, true", "57P01, true", "25P03, true", "40001, false", ", false"})
    void theStateTellsWhetherTheConnectionIsLost(String state, boolean lost) { // G7
        assertThat(errors(state).isLost(new IllegalStateException("words"))).isEqualTo(lost);
    }

    @Test
    void aStandbyIsRecognisedInAnErrorAndItsCause() { // E18
        PostgresErrors errors = new PostgresErrors(Throwable::getMessage);
        Throwable readOnly = new IllegalStateException("25006");

        assertThat(errors.isReadOnly(readOnly)).isTrue();
        assertThat(errors.isReadOnly(new IllegalStateException("wrapped", readOnly)))
                .isTrue();
        assertThat(errors.isReadOnly(new IllegalStateException("40001"))).isFalse();
    }

    @Test
    void aFailureIsTransientOnceItsConnectionIsDiscarded() { // E18
        Throwable error = new IllegalStateException("words");

        assertThat(kind(PostgresErrors.ofDiscarded(errors("25006").translateGuardError("test", Stage.OPEN, error))))
                .isEqualTo(Kind.TRANSIENT);
        assertThat(PostgresErrors.ofDiscarded(error)).isSameAs(error);
    }

    @Test
    void failuresWithoutAStateHaveTheirKinds() { // E9, E10
        assertThat(kind(FenceErrors.noConnection("test", FencingGuardOptions.defaults())))
                .isEqualTo(Kind.TRANSIENT);
        assertThat(FenceErrors.noConnection("test", FencingGuardOptions.defaults()))
                .hasMessageContaining("concurrency");
        assertThat(kind(FenceErrors.closedBeforeCommit("test"))).isEqualTo(Kind.TRANSIENT);
        assertThat(kind(FenceErrors.transactionOpen("test"))).isEqualTo(Kind.PERMANENT);
        assertThat(kind(PostgresErrors.unconfirmed("test", "warning"))).isEqualTo(Kind.UNKNOWN);
    }

    private static Kind kind(Stage stage, String state) {
        return kind(errors(state).translateUserError("test", stage, new IllegalStateException("words")));
    }

    private static Kind kind(Throwable error) {
        return ((FencingGuardException) error).kind();
    }

    private static PostgresErrors errors(String state) {
        return new PostgresErrors(e -> state);
    }
}
