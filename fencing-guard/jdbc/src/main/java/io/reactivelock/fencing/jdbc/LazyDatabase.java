package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.mysql.MySqlErrors;
import io.reactivelock.fencing.internal.postgresql.PostgresErrors;
import io.reactivelock.fencing.internal.session.FenceErrors;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.ProductNames;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.sql.internal.pools.PoolSetUp;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Detects on first use whether a pool leads to PostgreSQL or MySQL, and then provides the matching
 * {@link FencedDatabase}. A {@link JdbcFencingGuard} can therefore be created while its server is down. Thread-safe.
 */
final class LazyDatabase {
    private static final String DESCRIPTION = "first call of the guard";

    private final DataSource source;
    private final FencingGuardOptions options;
    private final BorrowQueue borrowQueue = new BorrowQueue();
    private final AtomicReference<@Nullable FencedDatabase> found = new AtomicReference<>();

    /**
     * The instance for PostgreSQL, which also validates arguments until the product is known. It is created eagerly,
     * because it reads SQL from the class path, and later callers may be on an event loop.
     */
    private final FencedDatabase postgres;

    LazyDatabase(DataSource source, FencingGuardOptions options) {
        this.source = source;
        this.options = options;
        this.postgres = new FencedDatabase(new JdbcPool(source, false, options, borrowQueue));
    }

    DataSource source() {
        return source;
    }

    /** Returns the database, or null if it has not been detected yet. */
    @Nullable
    FencedDatabase known() {
        return found.get();
    }

    /**
     * Returns the database, or the one for PostgreSQL before detection. Use it only where the product does not matter.
     */
    FencedDatabase knownOrAssumed() {
        return Objects.requireNonNullElse(found.get(), postgres);
    }

    /**
     * Returns the database, and detects it from the connection if necessary. Detection may block, and throws a
     * permanent {@link FencingGuardException} for an unsupported product or a driver with {@code transactionReplay}.
     */
    FencedDatabase of(Connection connection) throws SQLException {
        FencedDatabase known = found.get();
        if (known != null) {
            return known;
        }
        String product = connection.getMetaData().getDatabaseProductName();
        if (!supports(product)) {
            throw unsupported("the database must be PostgreSQL, MySQL or MariaDB, but was " + product);
        }
        boolean isMySql = ProductNames.isMySql(product);
        if (!isMySql) {
            PoolSetUp.warnIfWrapped(source);
        } else if (JdbcDrivers.replaysTransactions(JdbcConnections.unwrapPhysical(connection))) {
            throw unsupported("transactionReplay must be false: the driver would repeat a transaction that has"
                    + " committed, or whose reads are outdated");
        }
        return select(isMySql);
    }

    static boolean supports(String productName) {
        String name = productName.toLowerCase(Locale.ROOT);
        return ProductNames.isMySql(name) || name.contains("postgresql");
    }

    private static FencingGuardException unsupported(String rule) {
        return new FencingGuardException(FencingGuardException.Kind.PERMANENT, rule, null);
    }

    /** Records the product, and returns its database. If several threads detect it at once, the first one wins. */
    FencedDatabase select(boolean isMySql) {
        FencedDatabase created =
                isMySql ? new FencedDatabase(new JdbcPool(source, true, options, borrowQueue)) : postgres;
        FencedDatabase earlier = found.compareAndExchange(null, created);
        return earlier == null ? created : earlier;
    }

    /**
     * Runs an operation once the database is detected. {@code call} is applied immediately, so that invalid arguments
     * throw, and again if MySQL is detected later. It must therefore have no side effects.
     */
    <T> Mono<T> call(Function<FencedDatabase, Mono<T>> call) {
        FencedDatabase known = found.get();
        Mono<T> built = call.apply(known == null ? postgres : known);
        return known != null
                ? built
                : find().flatMap(database -> database.equals(postgres) ? built : call.apply(database));
    }

    /**
     * Emits the database. If necessary, it borrows a connection on a guard thread to detect it, within the reply
     * timeout. A failure is not cached.
     */
    Mono<FencedDatabase> find() {
        return Mono.fromSupplier(found::get)
                .switchIfEmpty(borrowQueue
                        .run(() -> {
                            try (Connection connection = postgres.pool().checkOut(source::getConnection)) {
                                return of(connection);
                            }
                        })
                        .onErrorMap(e -> !(e instanceof FencingException), this::translateConnectError)
                        .timeout(
                                options.replyTimeout(),
                                Mono.error(() -> FenceErrors.noConnection(DESCRIPTION, options))));
    }

    private Throwable translateConnectError(Throwable error) {
        JdbcPool pool = postgres.pool();
        return MySqlFailure.isLoginRejected(error, pool::number)
                ? new MySqlErrors(pool::number).ofConnecting(DESCRIPTION, error)
                : new PostgresErrors(pool::state).ofConnecting(DESCRIPTION, error);
    }
}
