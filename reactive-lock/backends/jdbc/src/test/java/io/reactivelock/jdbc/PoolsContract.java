package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testservers.TcpProxy;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A backend returns a connection to the application's pool as it has borrowed it, or evicts it. (G10) */
abstract class PoolsContract {
    final Store store;

    private final String setUp;
    private final String settings;

    /**
     * @param setUp gives a session a setting that the backend changes
     * @param settings a query for the id of a session, and for all that a backend could leave in it
     */
    PoolsContract(Store store, String setUp, String settings) {
        this.store = store;
        this.setUp = setUp;
        this.settings = settings;
    }

    /** Returns the backend in a form that needs to end none of its sessions. */
    JdbcLockBackend withoutEvictions(JdbcLockBackend backend) {
        return backend;
    }

    @Test
    void returnsEachSessionOfAnUnknownPoolAsItWas() throws SQLException {
        List<Connection> sessions = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Connection session = store.connect();
            try (Statement statement = session.createStatement()) {
                statement.execute(setUp);
            }
            session.setAutoCommit(false);
            session.setNetworkTimeout(Runnable::run, 777_000);
            sessions.add(session);
        }
        try (StubbornPool pool = new StubbornPool(sessions)) {
            List<String> before = describe(sessions);
            JdbcLockBackend backend = withoutEvictions(store.backend(pool.dataSource()));

            backend.createSchema().block(PATIENCE);
            handOverAndClose(backend);

            waitUntil(pool::hasAllBack);
            assertThat(describe(sessions)).isEqualTo(before);
        }
    }

    @Test
    void neitherCommitsNorJoinsTheTransactionOfAnEarlierBorrower() throws SQLException {
        String table = "left_open";
        store.query("CREATE TABLE " + table + " (n int)");
        List<Connection> sessions = sessionsAfter(true, "BEGIN", "INSERT INTO " + table + " VALUES (1)");
        try (StubbornPool pool = new StubbornPool(sessions)) {
            LockClient locks = LockClient.create(store.backend(pool.dataSource()));

            locks.acquire(LockRequest.of(table).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE))
                    .block(PATIENCE);

            assertThat(store.query("SELECT count(*) FROM reactive_lock WHERE name = '" + table + "'"))
                    .isEqualTo("1");
            locks.close().block(PATIENCE);
            assertThat(store.query("SELECT count(*) FROM " + table)).isEqualTo("0");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT 1", "CREATE TEMPORARY TABLE scratch (n int)"})
    void keepsTheSettingsThatAPoolHasNotCommitted(String furtherInitSql) throws SQLException {
        List<Connection> sessions = sessionsAfter(false, setUp, furtherInitSql);
        try (StubbornPool pool = new StubbornPool(sessions)) {
            String before = ask(sessions.get(1));

            handOverAndClose(withoutEvictions(store.backend(pool.dataSource())));

            waitUntil(pool::hasAllBack);
            assertThat(ask(sessions.get(1))).isEqualTo(before);
        }
    }

    private List<Connection> sessionsAfter(boolean autoCommit, String... statements) throws SQLException {
        List<Connection> sessions = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Connection session = store.connect();
            session.setAutoCommit(autoCommit);
            try (Statement statement = session.createStatement()) {
                for (String sql : statements) {
                    statement.execute(sql);
                }
            }
            sessions.add(session);
        }
        return sessions;
    }

    @Test
    void leavesNoDeadOrMarkedSessionInTomcatsPool() throws SQLException {
        HikariDataSource login = store.pool();
        var pool = new org.apache.tomcat.jdbc.pool.DataSource();
        pool.setUrl(login.getJdbcUrl());
        pool.setUsername(login.getUsername());
        pool.setPassword(login.getPassword());
        pool.setInitialSize(0);
        try {
            JdbcLockBackend backend = store.backend(pool);
            backend.createSchema().block(PATIENCE);
            handOverAndClose(backend);
            waitUntil(() -> pool.getActive() == 0);

            List<Connection> idle = new ArrayList<>();
            while (pool.getIdle() > 0) {
                idle.add(pool.getConnection());
            }
            try (Connection fresh = store.connect()) {
                String untouched = ask(fresh).split(" ", 2)[1];
                assertThat(idle)
                        .isNotEmpty()
                        .allSatisfy(session -> assertThat(ask(session)).endsWith(" " + untouched));
            }
        } finally {
            pool.close(true);
        }
    }

    @Test
    void findsItsTablesAfterABorrowerOfTomcatsPoolHasSelectedAnotherSchema() throws SQLException {
        HikariDataSource login = store.pool();
        var pool = new org.apache.tomcat.jdbc.pool.DataSource();
        pool.setUrl(login.getJdbcUrl());
        pool.setUsername(login.getUsername());
        pool.setPassword(login.getPassword());
        pool.setInitialSize(0);
        try {
            try (Connection first = pool.getConnection();
                    Connection second = pool.getConnection()) {
                for (Connection session : List.of(first, second)) {
                    session.setSchema("information_schema"); // a driver ignores one of these calls
                    session.setCatalog("information_schema");
                }
            }

            handOverAndClose(store.backend(pool));
        } finally {
            pool.close(true);
        }
    }

    @Test
    void usesItsTablesIfItCannotConnectBesideTomcatsPool() throws SQLException {
        HikariDataSource login = store.pool();
        var pool = new org.apache.tomcat.jdbc.pool.DataSource();
        pool.setUrl(login.getJdbcUrl());
        pool.setUsername(login.getUsername());
        pool.setPassword(login.getPassword());
        try {
            pool.getConnection().close(); // opens the pool's ten connections
            // The server refuses each further connection, as at a connection limit.
            pool.setUrl(login.getJdbcUrl().replaceFirst("(//[^/]+/)[^?]*", "$1unknown"));

            handOverAndClose(store.backend(pool));
        } finally {
            pool.close(true);
        }
    }

    @Test
    void logsInWithTheCredentialsThatHikariAsksFor() {
        HikariDataSource valid = store.pool();
        try (HikariDataSource rotating = new HikariDataSource() {
            @Override
            public Credentials getCredentials() {
                return valid.getCredentials();
            }
        }) {
            rotating.setJdbcUrl(valid.getJdbcUrl());
            rotating.setUsername("expired");
            rotating.setMaximumPoolSize(1);

            handOverAndClose(store.backend(rotating));
        }
    }

    @Test
    void opensAsManySessionsAsItWasGiven() {
        try (TcpProxy proxy = TcpProxy.to(store.host, store.port)) {
            JdbcLockBackend backend = store.backend(proxy).sessions(6);
            backend.ping().block(PATIENCE); // the first login also starts the pool
            long withOne = proxy.accepted();
            proxy.holdReplies();

            CompletableFuture<Void> pings =
                    Flux.range(0, 12).flatMap(i -> backend.ping()).then().toFuture();
            proxy.whenAccepted(withOne + 5).block(PATIENCE);
            proxy.releaseReplies();
            Mono.fromFuture(pings).then(backend.close()).block(PATIENCE);

            assertThat(proxy.accepted()).isEqualTo(withOne + 5);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> backend.sessions(0))
                    .withMessage("the number of sessions must be from 1 to 64, but was 0");
        }
    }

    @Test
    void takesAllSessionsOfAnUnknownPoolAtItsFirstCall() throws SQLException {
        try (StubbornPool pool = new StubbornPool(List.of(store.connect(), store.connect(), store.connect()))) {
            JdbcLockBackend backend = store.backend(pool.dataSource()).sessions(2);

            backend.ping().block(PATIENCE);

            waitUntil(() -> pool.lent() == 2);
            backend.close().block(PATIENCE);
            waitUntil(pool::hasAllBack);
        }
    }

    @Test
    void followsASourceThatReplacesItsPoolOnlyAfterThatPoolIsClosed() throws SQLException {
        HikariDataSource first = store.pool();
        AtomicReference<HikariDataSource> present = new AtomicReference<>(first);
        Source source = Source.of((DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> method.invoke(present.get(), arguments)));
        source.open().close();

        first.setUsername("expired");
        present.set(store.pool());
        assertThatThrownBy(source::open).isInstanceOf(SQLException.class);

        first.close();
        try (Connection renewed = source.open()) {
            assertThat(renewed.isValid(0)).isTrue();
        }
    }

    /** Uses each kind of session: for calls, for renewals and for signals. */
    static void handOverAndClose(JdbcLockBackend backend) {
        LockClient holders = LockClient.create(backend);
        LockRequest request = LockRequest.of(LockBackendContract.newName())
                .leaseTime(PATIENCE)
                .waitTime(PATIENCE);
        backend.connect().block(PATIENCE);
        backend.waitQueue().orElseThrow().signals().blockFirst(PATIENCE);
        Lease first = holders.acquire(request).block(PATIENCE);
        CompletableFuture<Lease> waiter = holders.acquire(request).toFuture();
        first.release().block(PATIENCE);

        assertThat(Mono.fromFuture(waiter).block(PATIENCE).token().value())
                .isGreaterThan(first.token().value());
        holders.close().then(backend.close()).block(PATIENCE);
    }

    private List<String> describe(List<Connection> sessions) throws SQLException {
        List<String> descriptions = new ArrayList<>();
        for (Connection session : sessions) {
            descriptions.add(ask(session) + " " + session.getAutoCommit() + " " + session.getNetworkTimeout());
            session.rollback();
        }
        return descriptions;
    }

    private String ask(Connection session) throws SQLException {
        try (Statement statement = session.createStatement();
                ResultSet rows = statement.executeQuery(settings)) {
            rows.next();
            return rows.getString(1);
        }
    }
}
