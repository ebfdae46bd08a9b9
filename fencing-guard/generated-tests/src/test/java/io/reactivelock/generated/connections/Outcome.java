package io.reactivelock.generated.connections;

import io.r2dbc.spi.R2dbcException;
import io.reactivelock.fencing.FencingGuardException;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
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
    /** Connector/J refuses a call during a stream with this SQLSTATE. The type depends on what it has tried to send. */
    private static final String MISUSE = "S1000";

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

    boolean isRefusal() {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(FencingGuardException.class::isInstance);
    }

    /** Names the kind of difference from the bare driver's outcome, so that findings with one cause meet. */
    Optional<String> differenceFrom(Outcome bare, Topic topic) {
        if (!error().equals(bare.error())) {
            String got = isRefusal() ? message().replaceAll("'[^']*'|\\d+", "_") : error();
            return Optional.of(got + " in place of " + (isRefusal() ? "the driver's outcome" : bare.error()));
        }
        if (!values.equals(bare.values)) {
            return Optional.of("other values in " + topic);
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
