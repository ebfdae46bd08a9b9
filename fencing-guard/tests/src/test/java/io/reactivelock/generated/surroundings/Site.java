package io.reactivelock.generated.surroundings;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.Server;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.TcpProxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The place of one run: a schema with the shop's tables, a login with the manual's grants, and the route to them. A
 * {@link Surrounding} changes it before the first client connects. Not thread-safe.
 */
final class Site implements AutoCloseable {
    /** The sessions of a pooler in transaction mode. They are fewer than its clients. */
    static final int SHARED_SESSIONS = 6;

    private final String name = "s" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    private final Servers servers;
    private final boolean isPostgres;
    private final Store store;
    private final int serverPort;
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final List<Integer> sharingPoolers = new ArrayList<>();
    private int port;
    private @Nullable Integer replicaPort;
    private @Nullable TcpProxy link;
    private BooleanSupplier failover = () -> false;

    Site(Servers servers, Server server, Store store) {
        this.servers = servers;
        this.isPostgres = server == Server.POSTGRESQL;
        this.store = store;
        this.serverPort =
                isPostgres ? servers.postgres().port() : servers.mariaDb().port();
        this.port = serverPort;
    }

    /** Creates the schema and the logins. */
    void install() {
        install(serverPort);
    }

    private void install(int at) {
        Jdbc.runAt(
                isPostgres ? administratorUrl(at) : "jdbc:mariadb://127.0.0.1:" + at + "/?sslMode=DISABLED&user=root",
                named(
                        "CREATE SCHEMA {shop}",
                        "CREATE USER {shop}",
                        "CREATE USER {owner}",
                        isPostgres ? "ALTER ROLE {shop} SET search_path = {shop}" : "USE {shop}",
                        isPostgres ? "GRANT USAGE ON SCHEMA {shop} TO {owner}" : "GRANT ALL ON {shop}.* TO {owner}",
                        "CREATE TABLE stock (sku int PRIMARY KEY, sold int NOT NULL UNIQUE)",
                        "CREATE TABLE visit (who varchar(20))",
                        "INSERT INTO stock VALUES (1, 0)",
                        "GRANT SELECT, UPDATE ON stock TO {shop}",
                        "GRANT INSERT ON visit TO {shop}"));
        if (store == Store.NONE) {
            String use = isPostgres ? "GRANT USAGE ON SCHEMA {shop} TO {shop}" : "GRANT EXECUTE ON {shop}.* TO {shop}";
            Jdbc.runAt(administratorUrl(at), named(use));
            return;
        }
        asAdministrator(at, pool -> {
            JdbcFencingGuard.create(pool, Patience.OPTIONS).createSchema();
            if (store == Store.DATABASE) {
                JdbcLockBackend backend = JdbcLockBackend.create(pool).replyTimeout(Patience.LIMIT);
                Patience.await("the schema of the locks", backend.createSchema().then(backend.close()));
            }
        });
        Jdbc.runAt(administratorUrl(at), Manual.grants(this));
    }

    private void asAdministrator(int at, Consumer<HikariDataSource> task) {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(administratorUrl(at));
            pool.setMaximumPoolSize(1);
            pool.setConnectionTimeout(Patience.LIMIT.toMillis());
            task.accept(pool);
        }
    }

    private String administratorUrl(int at) {
        return isPostgres
                ? "jdbc:postgresql://127.0.0.1:" + at + "/postgres?user=postgres&currentSchema=" + name
                : "jdbc:mariadb://127.0.0.1:" + at + "/" + name + "?sslMode=DISABLED&user=root";
    }

    private List<String> named(String... statements) {
        List<String> texts = new ArrayList<>();
        for (String sql : statements) {
            texts.add(sql.replace("{shop}", name).replace("{owner}", owner()));
        }
        return texts;
    }

    /**
     * Runs statements as the administrator, directly on the server, and returns the values of the last one. In their
     * texts, <code>{shop}</code> stands for {@link #name()}, and <code>{owner}</code> for {@link #owner()}.
     */
    List<String> administer(String... statements) {
        return Jdbc.runAt(administratorUrl(serverPort), named(statements));
    }

    /** Lets a table reject writes without the site's lock. The control has no such protection. */
    void enforce(String table) {
        if (store != Store.NONE) {
            asAdministrator(
                    serverPort,
                    pool -> JdbcFencingGuard.create(pool, Patience.OPTIONS).enforce(table, "'" + name + "'"));
        }
    }

    /** Returns the name of the schema, of the application's login, of its lock, and of the bystander's channel. */
    String name() {
        return name;
    }

    /** Returns a login that can own tables and programs. The application does not use it. */
    String owner() {
        return name + "owner";
    }

    Servers servers() {
        return servers;
    }

    boolean isPostgres() {
        return isPostgres;
    }

    Store store() {
        return store;
    }

    /** Returns the port to which clients connect. */
    int port() {
        return port;
    }

    void routeThrough(int front) {
        port = front;
    }

    /** Starts a PgBouncer in transaction mode, and returns its port. */
    int startSharingPooler() {
        PgBouncer pooler = PgBouncer.startForRole(servers.postgres(), name, "transaction", SHARED_SESSIONS);
        closeLater(pooler);
        sharingPoolers.add(pooler.port());
        return pooler.port();
    }

    /** Returns the ports of the poolers that lend one session to several clients. */
    List<Integer> sharingPoolers() {
        return sharingPoolers;
    }

    boolean sharesSessions() {
        return !sharingPoolers.isEmpty();
    }

    void watchForFailover(BooleanSupplier sign) {
        failover = sign;
    }

    boolean hasFailedOver() {
        return failover.getAsBoolean();
    }

    /** Routes all clients over a link that a bad moment can disturb. */
    void addLink() {
        link = TcpProxy.to("127.0.0.1", port);
        closeLater(link);
        port = link.port();
    }

    TcpProxy link() {
        return Objects.requireNonNull(link, "the site has no link");
    }

    /** Copies the site as it is now to the replica, and names that server in the JDBC URL. */
    void addReplica() {
        replicaPort = servers.replica().port();
        install(replicaPort);
    }

    String jdbcUrl() {
        return replicaPort == null
                ? jdbcUrl(port)
                : "jdbc:mariadb:replication://127.0.0.1:%d,127.0.0.1:%d/%s?sslMode=DISABLED&user=%3$s"
                        .formatted(port, replicaPort, name);
    }

    String jdbcUrl(int at) {
        return (isPostgres ? "jdbc:postgresql" : "jdbc:mariadb") + "://127.0.0.1:" + at + "/" + database() + "?user="
                + name + (isPostgres ? "" : "&sslMode=DISABLED") + (sharesSessions() ? "&prepareThreshold=0" : "");
    }

    String r2dbcUrl() {
        return (isPostgres ? "r2dbc:postgresql://" : "r2dbc:mariadb://")
                + location()
                + (sharesSessions() ? "?preparedStatementCacheQueries=0" : "");
    }

    /** Returns the part of a URL after its scheme. */
    String location() {
        return name + "@127.0.0.1:" + port + "/" + database();
    }

    private String database() {
        return isPostgres ? "postgres" : name;
    }

    /** Closes a resource with the site, before those that came earlier. */
    void closeLater(AutoCloseable resource) {
        resources.push(resource);
    }

    @Override
    public void close() {
        IllegalStateException failure = new IllegalStateException("the site did not close");
        for (AutoCloseable resource : resources) {
            try {
                resource.close();
            } catch (Exception e) {
                failure.addSuppressed(e);
            }
        }
        if (failure.getSuppressed().length > 0) {
            throw failure;
        }
    }
}
