package io.reactivelock.fencing.r2dbc.internal;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.r2dbc.spi.Blob;
import io.r2dbc.spi.Clob;
import io.r2dbc.spi.Parameter;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.fence.Update;
import java.io.Closeable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/**
 * The {@link Statement} that the {@code bind} function of {@code guard.update} receives. It only records the values,
 * because the user must not reach the parameters that the guard adds, and on MySQL the guard may bind the values again
 * for the fallback that {@link Update} describes. Each subscription has its own instance, on the subscribing thread.
 */
public final class BindRecorder implements Statement {
    /** The maximum number of parameters in the wire protocols. */
    private static final int MAX_PARAMETERS = 65_535;

    private static final Pattern NUMBERED = Pattern.compile("[$][0-9]{1,5}");

    private final Update update;
    private final List<Bind> binds;

    /** The values whose names the driver must resolve, because the guard has not counted the parameters. */
    private final List<Bind> named = new ArrayList<>(0);

    /** Whether all values in {@link #binds} can be sent twice. An update with {@link #named} values is sent once. */
    private boolean isRepeatable = true;

    /** A user's value, which binds itself at the index that it has in the final statement. */
    interface Bind extends ObjIntConsumer<Statement> {}

    private BindRecorder(Update update) {
        this.update = update;
        this.binds = new ArrayList<>(Collections.nCopies(Math.max(0, update.parameters()), BindRecorder::leaveUnbound));
    }

    /** Calls the user's function for each subscription, and sends the statement with its values. */
    public static Mono<Long> run(Update update, UnaryOperator<Statement> bind) {
        Objects.requireNonNull(bind, "bind");
        return Mono.defer(() -> {
            BindRecorder recorded = new BindRecorder(update);
            Objects.requireNonNull(bind.apply(recorded), "bind returned null");
            recorded.binds.addAll(recorded.named);
            return update.run().apply(new Update.Values(recorded.binds, recorded.isRepeatable));
        });
    }

    /** Returns whether a value can be sent twice. A driver consumes streams and buffers. */
    static boolean isRepeatable(@Nullable Object value) {
        Object plain = value instanceof Parameter typed ? typed.getValue() : value;
        return !(plain instanceof Blob
                || plain instanceof Clob
                || plain instanceof ByteBuffer
                || plain instanceof Closeable);
    }

    @Override
    public Statement bind(int index, Object value) {
        isRepeatable &= isRepeatable(Objects.requireNonNull(value, "value"));
        return set(index, (statement, position) -> statement.bind(position, value));
    }

    @Override
    public Statement bindNull(int index, Class<?> type) {
        return set(index, (statement, position) -> statement.bindNull(position, type));
    }

    @Override
    public Statement bind(String name, Object value) {
        return hasParameterCount()
                ? bind(index(name), value)
                : add((statement, position) -> statement.bind(name, value));
    }

    @Override
    public Statement bindNull(String name, Class<?> type) {
        return hasParameterCount()
                ? bindNull(index(name), type)
                : add((statement, position) -> statement.bindNull(name, type));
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

    /** Binds nothing, so that the driver reports the missing value. */
    private static void leaveUnbound(Statement statement, int index) {}

    private boolean hasParameterCount() {
        return update.parameters() != Update.UNCOUNTED;
    }

    private Statement add(Bind byName) {
        named.add(byName);
        return this;
    }

    private Statement set(int index, Bind bind) {
        if (index < 0 || index >= (hasParameterCount() ? update.parameters() : MAX_PARAMETERS)) {
            throw new IndexOutOfBoundsException(
                    "the statement has " + (hasParameterCount() ? update.parameters() : "fewer")
                            + " parameters, so index " + index + " is out of range");
        }
        while (binds.size() <= index) {
            binds.add(BindRecorder::leaveUnbound);
        }
        binds.set(index, bind);
        return this;
    }

    /** Converts a parameter name ($1, $2 and so on) to its zero-based index. */
    private int index(String name) {
        if (!update.isNumbered()) {
            throw new IllegalArgumentException(
                    "the statement has no named parameter " + excerpt(name) + "; on MySQL, write ? and bind by index");
        }
        if (!NUMBERED.matcher(name).matches()) {
            throw new IllegalArgumentException("a parameter name must be $1, $2 and so on, but was " + excerpt(name));
        }
        return Integer.parseInt(name, 1, name.length(), 10) - 1;
    }
}
