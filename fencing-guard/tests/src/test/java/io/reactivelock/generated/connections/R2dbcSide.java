package io.reactivelock.generated.connections;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.postgresql.api.PostgresqlException;
import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.ValidationDepth;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.Lease;
import io.reactivelock.generated.Patience;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.netty.tcp.TcpResources;
import reactor.util.context.Context;

/** An R2DBC connection, and the objects that a program keeps between its calls. */
final class R2dbcSide extends Side {
    /** A segment does not tell a warning from an error, but its SQLSTATE does. Only PostgreSQL has no numbers. */
    private static final Pattern WARNING = Pattern.compile("0[01].*|25001/0|25P01/0");

    private static final int DEADLOCK = 1213;

    Connection connection;
    boolean isGuarded;

    /** A publisher that one call has built, and a later one subscribes to. */
    Publisher<?> built = Mono.empty();

    private Context context = Context.empty();
    private volatile Sinks.One<Object> cancellation = Sinks.one();
    private volatile boolean isCancelled;
    private Connection unwrapped;
    private Stream<Object> reader = Stream.empty();
    private Iterator<Object> cursor = reader.iterator();

    /**
     * With a fetch size, r2dbc-postgresql signals an error one round trip before it learns the transaction's status. On
     * MySQL, only the next reply shows whether a deadlock or a failed procedure or script has left one open.
     */
    private boolean awaitsStatus;

    private volatile boolean isProcedureOrScript;

    R2dbcSide(int number, Connection connection) {
        super(number);
        this.connection = connection;
    }

    void useUnder(Lease lease, Connection wrapped, boolean byGuard) {
        context = lease.putInto(Context.empty());
        connection = wrapped;
        isGuarded = byGuard;
    }

    private record Warning(String state, int code) {}

    Statement statement(String template) {
        isProcedureOrScript = template.startsWith("CALL") || template.contains(";");
        return connection.createStatement(sql(template));
    }

    Batch batch(List<String> templates) {
        Batch batch = connection.createBatch();
        templates.forEach(template -> batch.add(sql(template)));
        return batch;
    }

    /** Unwraps once, so that later calls use an object that the guard has handed out in an earlier transaction. */
    Connection unwrapped() {
        if (unwrapped == null) {
            unwrapped = connection;
            while (unwrapped instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof Connection inner) {
                unwrapped = inner;
            }
        }
        return unwrapped;
    }

    /** Emits every segment. An error is a value here, because a cancel would race with the statements behind it. */
    static Flux<Object> segments(Publisher<? extends Result> results) {
        return Flux.from(results)
                .<Object>concatMap(result -> result.flatMap(segment -> Mono.just(describe(segment))))
                .onErrorResume(Mono::just);
    }

    private static Object describe(Result.Segment segment) {
        if (segment instanceof Result.RowSegment row) {
            return describe(row.row());
        }
        if (segment instanceof Result.Message message) {
            return WARNING.matcher(message.sqlState() + "/" + message.errorCode())
                            .matches()
                    ? new Warning(message.sqlState(), message.errorCode())
                    : message.exception();
        }
        return segment instanceof Result.UpdateCount count ? "count " + count.value() : "parameters";
    }

    static String describe(Row row) {
        return IntStream.range(0, row.getMetadata().getColumnMetadatas().size())
                .mapToObj(row::get)
                .map(value -> value instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : value)
                .map(value -> String.valueOf(value instanceof ByteBuffer bytes ? UTF_8.decode(bytes) : value))
                .collect(Collectors.joining("|"));
    }

    /** Runs a method of the connection. These read the driver's state at once, so the cursor ends first. */
    void call(Function<Connection, Publisher<?>> method) {
        settle();
        send(method.apply(connection));
    }

    /** A driver signals a reply before it has noted that reply, and r2dbc-mariadb then sends a second BEGIN. */
    void settle() {
        readCursor(Integer.MAX_VALUE);
        if (awaitsStatus) {
            awaitsStatus = false;
            Patience.await(
                    "the status after an error",
                    Mono.from(connection.validate(ValidationDepth.REMOTE)).toFuture());
        }
        awaitEventLoops();
    }

    private static void awaitEventLoops() {
        List<CompletableFuture<?>> turns = new ArrayList<>();
        TcpResources.get().onClient(true).forEach(loop -> turns.add(CompletableFuture.runAsync(() -> {}, loop)));
        turns.forEach(turn -> Patience.await("a turn of an event loop", turn));
    }

    /** Starts a request, which queues behind the open cursor. Reads the rest of that cursor, and then the reply. */
    void send(Publisher<?> request) {
        cancellation = Sinks.one();
        isCancelled = false;
        CompletableFuture<List<Object>> reply = Flux.<Object>from(request)
                .onErrorResume(Mono::just)
                .takeUntilOther(cancellation.asMono())
                .contextWrite(context)
                .collectList()
                .toFuture();
        List<Object> signals = take(Integer.MAX_VALUE);
        List<Object> own = Patience.await("a reply", reply);
        if (isCancelled) {
            // The signals before a cancel depend on the network. The reply to a later query shows the call's end.
            send(segments(statement("SELECT 'after the cancel'").execute()));
        } else {
            signals.addAll(own);
        }
        seeAll(signals);
    }

    /** The server hears nothing of a cancel, and finishes its statement. */
    @Override
    boolean cancel() {
        isCancelled = true;
        cancellation.tryEmitValue(true).orThrow();
        awaitEventLoops();
        return false;
    }

    private void seeAll(List<Object> signals) {
        RuntimeException first = null;
        for (Object signal : signals) {
            if (signal instanceof Warning warning) {
                warn(warning.state, warning.code);
            } else if (signal instanceof Throwable error && first == null) {
                first = error instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(error);
            } else {
                see(signal instanceof Throwable ? "a further error" : signal);
            }
        }
        if (first != null) {
            awaitsStatus |= first instanceof PostgresqlException
                    || isProcedureOrScript
                    || (first instanceof R2dbcException error && error.getErrorCode() == DEADLOCK);
            throw first;
        }
    }

    /** Reads the first row of a query, and asks for the others only in later calls. */
    void openCursor(String template) {
        readCursor(Integer.MAX_VALUE);
        reader = Flux.from(statement(template).fetchSize(2).execute())
                // flatMap of a result can reorder the rows for a slow reader
                .<Object>concatMapDelayError(result -> result.map((row, columns) -> describe(row)))
                .onErrorResume(Mono::just)
                .contextWrite(context)
                .toStream(1);
        cursor = reader.iterator();
        readCursor(1);
    }

    void readCursor(int most) {
        seeAll(take(most));
    }

    private List<Object> take(int most) {
        List<Object> signals = new ArrayList<>();
        while (signals.size() < most && cursor.hasNext()) {
            signals.add(cursor.next());
        }
        return signals;
    }

    /** Waits for the reply to a later query, so that the driver's state has settled. */
    void cancelCursor() {
        reader.close();
        cursor = List.of().iterator();
        send(segments(statement("SELECT 1").execute()));
    }

    @Override
    void leaveOut() {
        take(Integer.MAX_VALUE);
    }

    @Override
    boolean isAutoCommit() {
        settle();
        return connection.isAutoCommit();
    }

    /** These drivers deny auto-commit during a transaction. */
    @Override
    boolean isInTransaction() {
        return !isAutoCommit();
    }

    @Override
    void rollBack() {
        call(Connection::rollbackTransaction); // only this makes a driver forget the transaction's isolation level
        send(segments(statement("ROLLBACK").execute()));
    }

    @Override
    void close() {
        try {
            settle();
        } finally {
            send(connection.close());
        }
    }
}
