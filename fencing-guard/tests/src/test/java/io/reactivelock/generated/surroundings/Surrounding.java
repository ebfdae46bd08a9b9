package io.reactivelock.generated.surroundings;

import static io.reactivelock.generated.Server.MARIADB;
import static io.reactivelock.generated.Server.POSTGRESQL;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.reactivelock.generated.Server;
import io.reactivelock.testservers.HaProxy;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.Pgpool;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A place in which an application can find itself, or a bad moment. Nothing in it is broken. */
enum Surrounding {
    DIRECT,

    SESSION_POOLER(POSTGRESQL) {
        @Override
        void build(Site site) {
            PgBouncer pooler = PgBouncer.startForRole(site.servers().postgres(), site.name(), "session", 32);
            site.closeLater(pooler);
            site.routeThrough(pooler.port());
        }
    },

    /** The default isolation is one that the lock store does not want for itself. */
    TRANSACTION_POOLER(POSTGRESQL) {
        @Override
        void build(Site site) {
            site.administer("ALTER ROLE {shop} SET default_transaction_isolation = 'repeatable read'");
            site.routeThrough(site.startSharingPooler());
        }
    },

    /** Two connections of one pool can lead to different poolers. */
    TWO_POOLERS(POSTGRESQL) {
        @Override
        void build(Site site) {
            balance(site, List.of(site.startSharingPooler(), site.startSharingPooler()));
        }
    },

    /** Pgpool-II has its defaults, so the administrator forbids the ending of sessions, and sets an idle timeout. */
    PGPOOL(POSTGRESQL) {
        @Override
        void build(Site site) {
            site.administer("CREATE FUNCTION fencing_guard_ends_no_session() RETURNS void LANGUAGE sql AS ''");
            pgpool(site);
        }

        // Only the paused transaction gets the timeout, so that a slow machine cannot end another one.
        @Override
        void beforePause(Session holder) {
            holder.run("SET LOCAL idle_in_transaction_session_timeout = " + Story.LONGEST_PAUSE.toMillis());
        }
    },

    /** The other remedy for Pgpool-II, which lets the next holder end a session. */
    PGPOOL_WITHOUT_FAILOVER(POSTGRESQL) {
        @Override
        void build(Site site) {
            pgpool(site, "failover_on_backend_shutdown = off");
        }
    },

    HAPROXY {
        @Override
        void build(Site site) {
            balance(site, List.of(site.port()));
        }
    },

    /** The driver sends read-only transactions to a replica that lags. Only JDBC has such a URL. */
    REPLICATION_URL(MARIADB) {
        @Override
        boolean appliesTo(Driver driver) {
            return driver == Driver.JDBC;
        }

        @Override
        void build(Site site) {
            site.addReplica();
        }
    },

    /** Programs with the rights of another login write an enforced table, and run the holder's slow statement. */
    DEFINER_PROGRAMS {
        @Override
        void build(Site site) {
            site.administer("CREATE TABLE history (sold int)");
            if (site.isPostgres()) {
                site.administer(
                        "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER"
                                + " AS 'BEGIN INSERT INTO history VALUES (NEW.sold); RETURN NULL; END'",
                        "CREATE TRIGGER note AFTER UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION note()",
                        "CREATE PROCEDURE job(seconds int) LANGUAGE sql SECURITY DEFINER AS 'SELECT pg_sleep(seconds)'",
                        "ALTER TABLE history OWNER TO {owner}",
                        "ALTER FUNCTION note OWNER TO {owner}",
                        "ALTER PROCEDURE job OWNER TO {owner}");
            } else {
                site.administer(
                        "CREATE DEFINER = {owner} TRIGGER note AFTER UPDATE ON stock FOR EACH ROW"
                                + " INSERT INTO history VALUES (NEW.sold)",
                        "CREATE DEFINER = {owner} PROCEDURE job(seconds int) DO SLEEP(seconds)");
            }
            site.enforce("history");
        }

        @Override
        List<String> work(Site site, Session holder, Duration time) {
            return holder.run("CALL job(" + time.toSeconds() + ")");
        }
    },

    /** The statements of the application's login end after one second, which a takeover must not need. */
    SHORT_STATEMENT_TIMEOUT {
        @Override
        void build(Site site) {
            site.administer(
                    site.isPostgres()
                            ? "ALTER ROLE {shop} SET statement_timeout = '1s'"
                            : "ALTER USER {shop} WITH MAX_STATEMENT_TIME 1");
        }

        // A slow machine lets any statement reach the timeout. MariaDB runs no handler in a procedure then, so the
        // guard must replace that connection. The server's count can be too high, but is zero without a timeout.
        @Override
        int spoiledConnections(Site site) {
            return site.isPostgres()
                    ? 0
                    : Integer.parseInt(site.administer("SELECT max_statement_time_exceeded"
                                    + " FROM information_schema.user_statistics WHERE user = '{shop}'")
                            .get(0));
        }

        @Override
        Duration workTime(Duration wanted) {
            return Duration.ZERO;
        }
    },

    /** Every site has only the manual's grants. Here they must also suffice for enforced tables and a cascade. */
    MANUAL_GRANTS {
        @Override
        void build(Site site) {
            site.administer(
                    "CREATE TABLE line (sold int, FOREIGN KEY (sold) REFERENCES stock (sold) ON UPDATE CASCADE)",
                    "INSERT INTO line VALUES (0)");
            if (site.isPostgres()) {
                site.administer("ALTER TABLE stock OWNER TO {owner}", "ALTER TABLE line OWNER TO {owner}");
            }
            site.enforce("stock");
            site.enforce("line");
        }
    },

    PAUSED_SERVER {
        @Override
        void build(Site site) {
            site.addLink();
        }

        @Override
        Runnable disturb(Site site) {
            return pause(site);
        }

        @Override
        Duration workTime(Duration wanted) {
            return Duration.ZERO;
        }
    },

    /** New connections are reset, as by a proxy that drains. The open ones work. */
    FAILING_LOGINS {
        @Override
        void build(Site site) {
            site.addLink();
        }

        @Override
        Runnable disturb(Site site) {
            site.link().refuse();
            return site.link()::heal;
        }
    },

    /** The server refuses further sessions, and its load makes it pause once. */
    FULL_SERVER {
        @Override
        void build(Site site) {
            site.addLink();
        }

        @Override
        Runnable disturb(Site site) {
            String limit = site.isPostgres()
                    ? "ALTER ROLE {shop} CONNECTION LIMIT "
                    : "ALTER USER {shop} WITH MAX_USER_CONNECTIONS ";
            site.administer(limit + (site.isPostgres() ? 0 : -1));
            Runnable endOfPause = pause(site);
            return () -> {
                endOfPause.run();
                site.administer(limit + (site.isPostgres() ? -1 : 0));
            };
        }
    },

    /** Each connection carries 50 kB a second, so an upload and a download take twelve seconds each. */
    SLOW_LINK {
        @Override
        void build(Site site) {
            site.addLink();
        }

        @Override
        Runnable disturb(Site site) {
            site.link().drainRequestsSlowly(2_500, Duration.ofMillis(50));
            site.link().drainRepliesSlowly(2_500, Duration.ofMillis(50));
            return site.link()::heal;
        }

        @Override
        Duration workTime(Duration wanted) {
            return Duration.ZERO;
        }

        @Override
        List<String> work(Site site, Session holder, Duration time) {
            return holder.run("SELECT '" + "x".repeat(600_000) + "'").stream()
                    .map(echo -> echo.length() + " characters")
                    .toList();
        }
    },

    /** The holder is a virtual thread, and other requests occupy all carriers when its reply arrives. */
    BUSY_CARRIERS {
        @Override
        Executor holderThreads() {
            return Threads.VIRTUAL;
        }

        @Override
        Duration workTime(Duration wanted) {
            return Duration.ofSeconds(3);
        }

        @Override
        List<String> work(Site site, Session holder, Duration time) {
            CompletableFuture.delayedExecutor(1, SECONDS).execute(() -> Threads.occupyCarriers(Duration.ofSeconds(12)));
            return super.work(site, holder, time);
        }
    };

    private final @Nullable Server only;

    Surrounding() {
        this.only = null;
    }

    Surrounding(Server only) {
        this.only = only;
    }

    List<Server> servers() {
        return only == null ? List.of(POSTGRESQL, MARIADB) : List.of(only);
    }

    boolean appliesTo(Driver driver) {
        return true;
    }

    /** Changes a new site, before any client connects. */
    void build(Site site) {}

    /** Begins the bad moment once all clients are connected, and returns its end, which follows the takeover. */
    Runnable disturb(Site site) {
        return () -> {};
    }

    Executor holderThreads() {
        return Threads.PLATFORM;
    }

    /** Returns the time for which the server works on the valid holder's slow statement. */
    Duration workTime(Duration wanted) {
        return wanted;
    }

    /** Runs the valid holder's slow statement. */
    List<String> work(Site site, Session holder, Duration time) {
        return holder.run((site.isPostgres() ? "SELECT 0 FROM pg_sleep(" : "SELECT SLEEP(") + time.toSeconds() + ")");
    }

    /** Runs in the transaction of the holder that is about to pause. */
    void beforePause(Session holder) {}

    /** Returns the highest number of connections that the server itself can have made unusable so far. */
    int spoiledConnections(Site site) {
        return 0;
    }

    private static void balance(Site site, List<Integer> targets) {
        HaProxy balancer = HaProxy.start(targets);
        site.closeLater(balancer);
        site.routeThrough(balancer.port());
    }

    private static void pgpool(Site site, String... settings) {
        Pgpool pooler = Pgpool.start(site.servers().postgres(), settings);
        site.closeLater(pooler);
        site.routeThrough(pooler.port());
        site.watchForFailover(pooler::hasFailedOver);
    }

    /**
     * Holds all bytes for six seconds from now, also those of new connections. To its clients, that is a frozen server,
     * and the other sites of the real one go on.
     */
    private static Runnable pause(Site site) {
        // HikariCP tests a connection only if it has been idle for half a second, and its borrower then waits.
        Mono.delay(Duration.ofSeconds(1)).block();
        site.link().holdRequests();
        site.link().holdReplies();
        return CompletableFuture.runAsync(site.link()::heal, CompletableFuture.delayedExecutor(6, SECONDS))::join;
    }
}
