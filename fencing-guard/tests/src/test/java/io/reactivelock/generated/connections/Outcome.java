package io.reactivelock.generated.connections;

import io.r2dbc.spi.R2dbcException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * All that a program learns from one call.
 *
 * @param failure the error, or null
 */
record Outcome(List<String> values, List<String> warnings, Throwable failure) {
    static final String OTHER_VALUES = "other values in ";

    /** Connector/J refuses a call during a stream with this SQLSTATE. The type depends on what it has tried to send. */
    private static final String MISUSE = "S1000";

    private static final String DEADLOCK = "/1213";

    /** Returns the parts of an error that programs act on. A message can name the session, so it is left out. */
    String error() {
        if (failure == null) {
            return "no error";
        }
        String type = failure.getClass().getSimpleName();
        if (failure instanceof SQLException sql && MISUSE.equals(sql.getSQLState())) {
            return MISUSE;
        }
        if (failure instanceof SQLException sql) {
            String counts = sql instanceof BatchUpdateException batch ? Arrays.toString(batch.getUpdateCounts()) : "";
            return type + counts + " " + sql.getSQLState() + "/" + sql.getErrorCode();
        }
        return failure instanceof R2dbcException sql ? type + " " + sql.getSqlState() + "/" + sql.getErrorCode() : type;
    }

    /** Tells whether the guard has said that it will never send this call. */
    boolean isRefusal() {
        return causes().anyMatch(cause -> cause instanceof FencingGuardException own && own.kind() == Kind.PERMANENT);
    }

    boolean isRefusal(String reason) {
        return isRefusal() && message().contains(reason);
    }

    /** Tells whether the call has failed with a deadlock, and has confirmed no row. */
    boolean isDeadlockWithoutCounts() {
        boolean hasCounts = failure instanceof BatchUpdateException batch
                && Arrays.stream(batch.getUpdateCounts()).anyMatch(count -> count != Statement.EXECUTE_FAILED);
        return isDeadlock() && !hasCounts && values.stream().noneMatch(value -> value.startsWith("count"));
    }

    boolean isDeadlock() {
        return error().endsWith(DEADLOCK);
    }

    boolean meetsFailedTransaction() {
        return error().contains(" 25P02/");
    }

    /** Tells whether the call has only omitted its last answers, or was refused at that point. */
    boolean isStartOf(Outcome bare) {
        List<String> own = answers();
        List<String> all = bare.answers();
        return (isRefusal() || error().equals(bare.error()))
                && !own.isEmpty()
                && own.equals(all.subList(0, Math.min(own.size(), all.size())));
    }

    /** r2dbc-mysql ends the rows of each query with an empty count, which must not hide that only rows are missing. */
    private List<String> answers() {
        int last = values.size() - 1;
        return last > 0 && values.get(last).equals("count 0") ? values.subList(0, last) : values;
    }

    /** Tells whether the call has failed as on the bare driver, which has reported a count directly before that. */
    boolean lacksOnlyLastCount(Outcome bare) {
        return failure != null
                && error().equals(bare.error())
                && warnings.equals(bare.warnings)
                && bare.values.size() == values.size() + 1
                && values.equals(bare.values.subList(0, values.size()))
                && bare.values.get(values.size()).startsWith("count");
    }

    private Stream<Throwable> causes() {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
    }

    /** Names the kind of difference from the bare driver's outcome, so that findings with one cause meet. */
    Optional<String> differenceFrom(Outcome bare, Topic topic) {
        if (!error().equals(bare.error())) {
            String got = isRefusal() ? message().replaceAll("'[^']*'|\\d+", "_") : error();
            return Optional.of(got + " in place of " + (isRefusal() ? "the driver's outcome" : bare.error()));
        }
        if (!values.equals(bare.values)) {
            return Optional.of(OTHER_VALUES + topic);
        }
        return warnings.equals(bare.warnings) ? Optional.empty() : Optional.of("other warnings in " + topic);
    }

    private String message() {
        String message = String.valueOf(failure.getMessage()).replaceAll("\\s+", " ");
        return message.substring(0, Math.min(200, message.length()));
    }

    @Override
    public String toString() {
        return (values.isEmpty() && failure != null ? "" : values + " ")
                + (warnings.isEmpty() ? "" : "warns " + warnings + " ")
                + (failure == null ? "" : error() + " " + message());
    }
}
