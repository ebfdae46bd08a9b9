package io.reactivelock.fencing.r2dbc;

import io.r2dbc.spi.Blob;
import io.r2dbc.spi.Clob;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Parameter;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.mysql.internal.MySqlWrite;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.r2dbc.internal.Results;
import java.io.Closeable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import org.reactivestreams.Publisher;

/**
 * The parameters of a user's statement for MySQL. They are recorded, because the user binds once, and the guard may
 * send the statement in two forms.
 */
final class RecordedBinds implements Statement {
    private final MySqlWrite write;
    private final List<BiConsumer<Statement, IntUnaryOperator>> binds = new ArrayList<>();
    private boolean isRepeatable = true;

    private RecordedBinds(MySqlWrite write) {
        this.write = write;
    }

    static RecordedBinds of(MySqlWrite write, UnaryOperator<Statement> bind) {
        RecordedBinds recorded = new RecordedBinds(write);
        Objects.requireNonNull(bind.apply(recorded), "bind returned null");
        return recorded;
    }

    /** Tells whether the values can be sent twice. A driver consumes streams and buffers. */
    boolean isRepeatable() {
        return isRepeatable;
    }

    /** Returns the user's statement as it is. */
    Statement unchanged(Connection connection) {
        return bound(connection.createStatement(write.sql()), index -> index);
    }

    /** Returns the statement of a call that has put its own parameters between those of the user. */
    Statement fenced(Connection connection, FenceCall call) {
        int inserted = call.parameters().size();
        return bound(Results.statement(connection, call), index -> index < call.first() ? index : index + inserted);
    }

    private Statement bound(Statement statement, IntUnaryOperator position) {
        binds.forEach(bind -> bind.accept(statement, position));
        return statement;
    }

    @Override
    public Statement bind(int index, Object value) {
        requireOwn(index);
        Object plain = Objects.requireNonNull(value, "value") instanceof Parameter typed ? typed.getValue() : value;
        isRepeatable &= !(plain instanceof Blob
                || plain instanceof Clob
                || plain instanceof ByteBuffer
                || plain instanceof Closeable);
        binds.add((statement, position) -> statement.bind(position.applyAsInt(index), value));
        return this;
    }

    @Override
    public Statement bind(String name, Object value) {
        requireNames(name);
        binds.add((statement, position) -> statement.bind(name, value));
        return this;
    }

    @Override
    public Statement bindNull(int index, Class<?> type) {
        requireOwn(index);
        binds.add((statement, position) -> statement.bindNull(position.applyAsInt(index), type));
        return this;
    }

    @Override
    public Statement bindNull(String name, Class<?> type) {
        requireNames(name);
        binds.add((statement, position) -> statement.bindNull(name, type));
        return this;
    }

    @Override
    public Statement add() {
        throw new IllegalStateException("update() takes one set of parameters; use write() for a batch");
    }

    @Override
    public Statement returnGeneratedValues(String... columns) {
        throw new IllegalStateException("update() returns only a row count; use write() for generated values");
    }

    @Override
    public Publisher<? extends Result> execute() {
        throw new IllegalStateException("bind must return the statement without executing it");
    }

    private void requireOwn(int index) {
        if (write.isPlain() && (index < 0 || index >= write.parameters())) {
            throw new IndexOutOfBoundsException(
                    "the statement has " + write.parameters() + " parameters, so index " + index + " is out of range");
        }
    }

    private void requireNames(String name) {
        if (write.isPlain()) {
            throw new IllegalArgumentException("the statement has no named parameter "
                    + FencingGuardException.excerpt(name) + "; on MySQL, write ? and bind by index");
        }
    }
}
