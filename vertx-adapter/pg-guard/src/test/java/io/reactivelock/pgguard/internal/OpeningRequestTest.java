package io.reactivelock.pgguard.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What {@code lockAndWrite} sends through a pooler in transaction mode. Mutiny's guard sends the same. */
@Tag("full")
class OpeningRequestTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    private final Database database = Database.create(POSTGRES.server());
    private final PgBouncer bouncer = PgBouncer.start(POSTGRES.server(), database.schema(), "transaction");
    private final Vertx vertx = Vertx.vertx();
    private final Pool only = PgBuilder.pool()
            .with(new PoolOptions().setMaxSize(1))
            .connectingTo(new PgConnectOptions()
                    .setHost("127.0.0.1")
                    .setPort(bouncer.port())
                    .setDatabase(POSTGRES.server().database())
                    .setUser(POSTGRES.server().username())
                    .setPassword(POSTGRES.server().password())
                    .setUseLayer7Proxy(true))
            .using(vertx)
            .build();
    private final VertxFencingGuard guard = VertxFencingGuard.create(
            only,
            FencingGuardOptions.defaults()
                    .cleanupAge(Duration.ZERO)
                    .replyTimeout(PATIENCE)
                    .idleInTransactionTimeout(PATIENCE));
    private final VertxLockClient locks = VertxLockClient.create(vertx, InMemoryLockBackend.create());

    /** Counts the requests that are still unanswered when the server reports the end of a transaction. */
    private static final class Overlaps extends ChannelDuplexHandler {
        final AtomicInteger count = new AtomicInteger();
        private int unanswered;

        /** A Query and a Sync each have one ReadyForQuery as the end of their reply. */
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            ByteBuf bytes = (ByteBuf) message;
            for (int at = bytes.readerIndex(); at < bytes.writerIndex(); at += 1 + bytes.getInt(at + 1)) {
                if (bytes.getByte(at) == 'Q' || bytes.getByte(at) == 'S') {
                    unanswered++;
                }
            }
            var _ = context.write(message, promise); // the caller has the promise
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf frame = (ByteBuf) message;
            if (frame.getByte(frame.readerIndex()) == 'Z') {
                unanswered--;
                if (frame.getByte(frame.writerIndex() - 1) == 'I') {
                    count.addAndGet(unanswered);
                }
            }
            context.fireChannelRead(message);
        }
    }

    @AfterEach
    void close() {
        vertx.close().await();
        bouncer.close();
    }

    @Test
    void onlyTheWorksCommitWaitsForTheDisk() { // C14, E2
        database.execute("""
                CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$ BEGIN
                    INSERT INTO log (resource, op) VALUES ('advance', current_setting('synchronous_commit'));
                    RETURN NULL;
                END $$""");
        database.execute("CREATE TRIGGER record AFTER INSERT OR UPDATE ON fencing_guard"
                + " FOR EACH ROW WHEN (NEW.resource = 'item') EXECUTE FUNCTION record()");

        sell();
        sell();

        assertThat(database.number("SELECT count(*) FROM log WHERE resource = 'advance' AND op = 'off'"))
                .isEqualTo(2);
        assertThat(database.number("SELECT count(*) FROM log WHERE resource = 'work' AND op = 'on'"))
                .isEqualTo(2);
        assertThat(database.number("SELECT count(*) FROM log")).isEqualTo(4);
    }

    /** A pooler may hand the server's session to another client at that point, and lose the later replies. */
    @Test
    void pipelinesNothingPastTheEndOfATransaction() {
        Overlaps overlaps = new Overlaps();
        only.withConnection(connection -> {
                    ChannelPipeline handlers = ClientInternals.pipeline(ClientInternals.session(connection))
                            .orElseThrow();
                    handlers.addBefore("codec", "frames", new LengthFieldBasedFrameDecoder(1 << 20, 1, 4, -4, 0));
                    handlers.addBefore("codec", "overlaps", overlaps);
                    return Future.succeededFuture();
                })
                .await();

        sell();
        sell();
        assertThat(overlaps.count).hasValue(0);

        only.withConnection(connection -> Future.all(
                        connection.query("SELECT 1").execute(),
                        connection.query("SELECT 2").execute()))
                .await();
        assertThat(overlaps.count)
                .as("the control, which pipelines two queries")
                .hasValue(1);
    }

    private void sell() {
        guard.lockAndWrite(
                        locks,
                        LockRequest.of("item").waitTime(PATIENCE).leaseTime(PATIENCE),
                        connection -> connection
                                .query("INSERT INTO log (resource, op)"
                                        + " VALUES ('work', current_setting('synchronous_commit'))")
                                .execute())
                .await();
    }
}
