package io.reactivelock.jdbc;

import io.r2dbc.spi.R2dbcException;
import io.reactivelock.sql.internal.drivers.BridgedConnection;
import java.sql.SQLException;
import java.util.Optional;

/** An error or a warning of the driver, with the SQLSTATE and the number by which the backends classify it. */
final class JdbcFailure extends R2dbcException implements BridgedConnection.Report {
    private static final long serialVersionUID = 1L;

    private final SQLException report;

    JdbcFailure(SQLException report) {
        super(report.getMessage(), report.getSQLState(), report.getErrorCode(), report);
        this.report = report;
    }

    static JdbcFailure closed() {
        return new JdbcFailure(new SQLException("the connection is closed", "08003"));
    }

    @Override
    public Optional<String> routine() {
        return PgJdbc.IS_PRESENT ? PgJdbc.Driver.routine(report) : Optional.empty();
    }
}
