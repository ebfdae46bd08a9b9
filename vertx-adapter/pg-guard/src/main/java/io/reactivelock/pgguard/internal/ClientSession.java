package io.reactivelock.pgguard.internal;

import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.sql.internal.drivers.DriverSocket;
import io.reactivelock.sql.internal.drivers.NettySocket;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.sqlclient.DatabaseException;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Transaction;
import io.vertx.sqlclient.Tuple;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** One connection of the Vert.x SQL client, which does not show the state of a transaction. */
class ClientSession implements SqlSession<SqlConnection> {
    private final SqlConnection connection;
    private final Object identity;
    private final ClientPool pool;
    private final Promise<Void> ended = Promise.promise();
    private volatile @Nullable Throwable closeReason;
    private volatile boolean isSevered;
    private volatile boolean isClosed;
    private volatile @Nullable Pool ownPool;

    ClientSession(ClientPool pool, SqlConnection connection) {
        this.pool = pool;
        this.connection = connection;
        this.identity = ClientInternals.session(connection);
    }

    /** Takes over the handlers of a borrowed connection. */
    ClientSession listen() {
        connection.closeHandler(nothing -> Vertx.currentContext().runOnContext(noticed -> ended.tryComplete()));
        // keep the first error: the server says why it closes an idle connection, and a reset may follow
        connection.exceptionHandler(error -> closeReason = closeReason == null ? error : closeReason);
        return this;
    }

    /** Only the reply timeout cancels. That closes the connection, so that no other call gets the late reply. */
    @Override
    public Mono<Reply> send(Sql sql) {
        return Mono.create(sink -> {
            Future<RowSet<Row>> reply = sql.values().isEmpty() && !sql.isOfUser()
                    ? connection.query(sql.text()).execute()
                    : connection.preparedQuery(sql.text()).execute(Tuple.from(new ArrayList<Object>(sql.values())));
            sink.onCancel(() -> {
                if (!reply.isComplete()) {
                    sever();
                }
            });
            Futures.noted(reply, sink)
                    .map(this::read)
                    .onComplete(read -> sink.success(read), e -> sink.error(errorOf(sql, explained(e))));
        });
    }

    /**
     * The client lets a closed connection send in the transaction of its next user. The test runs on the socket's event
     * loop, so that no such user can get ahead of the request.
     */
    @Override
    public Mono<Reply> whileInTransaction(Sql statement) {
        Transaction transaction = connection.transaction();
        return Mono.<Void>create(sink -> ClientInternals.context(identity)
                        .ifPresentOrElse(loop -> loop.runOnContext(onLoop -> sink.success()), sink::success))
                .then(Mono.defer(() -> isClosed || connection.transaction() != transaction
                        ? Mono.empty()
                        : SqlSession.super.whileInTransaction(statement)));
    }

    /** The server stops at the first error of a text. */
    @Override
    public Mono<Reply> sendAll(List<String> statements) {
        return send(Sql.of(String.join("; ", statements)));
    }

    private Reply read(RowSet<Row> first) {
        List<List<@Nullable Object>> rows = new ArrayList<>();
        for (RowSet<Row> result = first; result != null; result = result.next()) {
            for (Row row : result) {
                List<@Nullable Object> values = new ArrayList<>(row.size());
                for (int i = 0; i < row.size(); i++) {
                    Object value = row.getValue(i);
                    values.add(value instanceof Buffer text ? text.toString() : value); // a binary character set
                }
                rows.add(values);
            }
        }
        return new Reply(rows, first.rowCount(), takeNotices());
    }

    /** Returns the notices since the last reply. */
    List<Reply.Notice> takeNotices() {
        return List.of();
    }

    /** Returns the error that the protocol sees for a failed request. */
    Throwable errorOf(Sql request, Throwable error) {
        return error;
    }

    private Throwable explained(Throwable error) {
        Throwable reason = closeReason;
        return reason != null && ClientPool.isLoss(error) && reason instanceof DatabaseException ? reason : error;
    }

    @Override
    public SqlConnection connection() {
        return connection;
    }

    @Override
    public Binding binding() {
        return Binding.NONE;
    }

    @Override
    public State state() {
        return State.UNKNOWN;
    }

    @Override
    public Mono<Boolean> isConnected() {
        return Mono.fromSupplier(() -> !ended.future().isComplete());
    }

    @Override
    public Object identity() {
        return identity;
    }

    @Override
    public long handshakeSessionId() {
        return -1;
    }

    @Override
    public Optional<DriverSocket> socket() {
        return ClientInternals.pipeline(identity).map(handlers -> NettySocket.of(handlers.channel()));
    }

    @Override
    public void abort() {
        ClientInternals.SOCKET.warnOnce(identity);
        sever();
    }

    /** Closes a pool together with this session, which is its only one. */
    void closeWith(Pool own) {
        ownPool = own;
    }

    @Override
    public SqlConnection handle(RequestBarrier gate) {
        return ClientHandle.of(connection, gate);
    }

    @Override
    public Mono<Void> interrupt() {
        return Mono.empty();
    }

    /** The client connects only through its pool, so this session makes room there. */
    @Override
    public Mono<SqlSession<SqlConnection>> openSecondSession() {
        return Mono.fromRunnable(this::sever).then(pool.borrow());
    }

    /** A severed connection returns only after the pool has seen it close, so that it is not reused. */
    @Override
    public void close(boolean isUnusable, Context context, Runnable then) {
        isClosed = true;
        Pool own = ownPool;
        if (own != null) {
            if (isUnusable) {
                cut();
            }
            own.close();
            then.run();
        } else if (isUnusable || isSevered) {
            sever();
            ended.future().onSuccess(nothing -> ClientInternals.afterEviction(connection, connection::close));
            then.run();
        } else {
            connection.close().onComplete(returned -> then.run());
        }
    }

    /** Closes the socket, because {@code close} would wait for pending replies and return the connection. */
    private void sever() {
        isSevered = true;
        ClientInternals.closeSocket(connection);
    }
}
