package io.reactivelock.sqlserver;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.sql.internal.SqlValues.bytes;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.testservers.ScriptedSqlServer;
import io.reactivelock.testservers.ScriptedSqlServer.Exchange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@DisplayName("The directory, with the real driver on scripted replies,")
@Tag("full")
class SqlServerDirectoryTest {
    private static final long SECOND = 1_000_000;
    private static final long NOW = 100 * SECOND;

    private final Holder holder = newHolder();
    private final ListedHold hold =
            new ListedHold(holder, 1, NOW - 3 * SECOND, Duration.ofSeconds(1), Duration.ofSeconds(3));
    private final List<Exchange> sent = new CopyOnWriteArrayList<>();
    private volatile Consumer<Exchange> script = exchange -> {};
    private final ScriptedSqlServer server = ScriptedSqlServer.start(exchange -> {
        sent.add(exchange);
        script.accept(exchange);
    });
    private final ConnectionPool pool =
            new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get("r2dbc:mssql://user:secret@"
                            + server.address().getHostString() + ":"
                            + server.address().getPort() + "/shop"))
                    .initialSize(0)
                    .maxSize(1)
                    .build());
    private final LockDirectory directory =
            new SqlServerLockBackend(pool, PATIENCE, PATIENCE).directory().orElseThrow();
    private final LockListing listing = directory.listing().orElseThrow();

    @AfterEach
    void stop() {
        pool.close().block(PATIENCE);
        server.close();
    }

    @Test
    @DisplayName("O1: shows a held row, dates it only by a token that is not ahead, and hides a free row")
    void showsAHeldRowAndHidesAFreeOne() {
        script = exchange -> exchange.row(bytes("job"), bytes(holder), hold.token(), SECOND, NOW);
        assertThat(inspect()).isEqualTo(new ListedLock("job", 1, List.of(hold), 0, List.of()));

        script = exchange -> exchange.row(bytes("job"), bytes(holder), NOW + 1, SECOND, NOW);
        assertThat(inspect().holds().get(0).heldFor()).isNull();

        script = exchange -> exchange.row(bytes("job"), bytes(holder), hold.token(), 0L, NOW);
        assertThat(inspect()).isNull();
    }

    @Test
    @DisplayName("O2: continues at the row after a full step")
    void continuesAfterAFullStep() {
        int step = LockSql.ROWS_PER_STEP;
        List<ListedLock> rows = IntStream.rangeClosed(0, step)
                .mapToObj(i -> new ListedLock("n" + i, 1, i % step == 0 ? List.of(hold) : List.of(), 0, List.of()))
                .toList();

        assertThat(SqlServerDirectory.page(rows)).isEqualTo(new ListedPage(rows.subList(0, 1), "n" + step));
        assertThat(SqlServerDirectory.page(rows.subList(0, step)).next()).isNull();
    }

    @Test
    @DisplayName("O2: asks for the range of a prefix, and lists its held rows")
    void listsARange() {
        script = exchange -> {
            exchange.row(bytes("%\u00e4"), bytes(holder), hold.token(), SECOND, NOW);
            exchange.row(bytes("%expired"), bytes(holder), hold.token(), -SECOND, NOW);
        };
        assertThat(listing.list("%", null).block(PATIENCE).locks())
                .extracting(ListedLock::name)
                .containsExactly("%\u00e4");

        script = exchange -> {};
        assertThat(listing.list("%", "%b").block(PATIENCE)).isEqualTo(new ListedPage(List.of(), null));
        assertThat(sent.get(0).parameter("@first")).isEqualTo(bytes("%"));
        assertThat(sent.get(1).parameter("@first")).isEqualTo(bytes("%b"));
        assertThat(sent.get(1).parameter("@below")).containsExactly('%', 0xFF);

        listing.list("", null).block(PATIENCE);
        assertThat(sent.get(2).parameter("@first")).containsExactly(0);
        assertThat(sent.get(2).parameter("@below")).containsExactly(0xFF);
    }

    @Test
    @DisplayName("O3: revokes with the holder and its stand-in, and releases only the stand-in")
    void revokesWithAStandIn() {
        assertThat(directory.revoke("job", hold).block(PATIENCE)).isFalse();
        script = exchange -> exchange.row(hold.token());
        assertThat(directory.revoke("job", hold).block(PATIENCE)).isTrue();
        directory.release("job", hold).block(PATIENCE);

        assertThat(sent.get(0).parameter("@holder")).isEqualTo(bytes(holder));
        assertThat(sent)
                .hasSize(3)
                .allSatisfy(each -> assertThat(each.parameter("@standIn")).isEqualTo(bytes(hold.standIn())));
    }

    @Test
    @DisplayName("G10, G11: fails as transient on a locked row, and leaves a read-only replica")
    void failsAsTransient() {
        script = exchange -> exchange.error(1222, 16);
        isTransient(directory.revoke("job", hold));
        isTransient(directory.release("job", hold));
        assertThat(server.accepted()).isOne();

        script = exchange -> exchange.row("shop");
        isTransient(directory.inspect("job"));
        isTransient(listing.list("", null));
        assertThat(server.accepted()).isEqualTo(2);
    }

    private ListedLock inspect() {
        return directory.inspect("job").block(PATIENCE);
    }

    private static void isTransient(Mono<?> call) {
        assertThatThrownBy(() -> call.onErrorContinue((e, value) -> {}).block(PATIENCE))
                .hasFieldOrPropertyWithValue("kind", Kind.TRANSIENT);
    }
}
