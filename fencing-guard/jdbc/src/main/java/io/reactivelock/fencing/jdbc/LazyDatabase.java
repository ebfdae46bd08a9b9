package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.mysql.MySqlErrors;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.pools.PoolSetUp;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Finds the database behind a pool with the first connection, so that a guard can exist before its server. */
final class LazyDatabase {
    private static final String WHAT = "first call of the guard";

    private final DataSource source;
    private final FencingGuardOptions options;
    private final Executor borrowers = JdbcPool.newBorrowers();
    private final AtomicReference<@Nullable Database> found = new AtomicReference<>();

    /** Checks the arguments of early calls. It also reads its SQL from the class path, where blocking is allowed. */
    private final Database postgres;

    LazyDatabase(DataSource source, FencingGuardOptions options) {
        this.source = source;
        this.options = options;
        this.postgres = new Database(Product.POSTGRESQL, new JdbcPool(source, false, options, borrowers));
    }

    DataSource source() {
        return source;
    }

    /** Returns the database, unless no connection has shown it yet. */
    @Nullable
    Database known() {
        return found.get();
    }

    /** Returns the database for a step that sends nothing, and so does not depend on the product. */
    Database knownOrAssumed() {
        return Objects.requireNonNullElse(found.get(), postgres);
    }

    Database of(Connection connection) throws SQLException {
        Database known = found.get();
        if (known != null) {
            return known;
        }
        Product product = Product.of(connection);
        if (product == Product.POSTGRESQL) {
            PoolSetUp.warnIfWrapped(source);
        }
        return of(product);
    }

    Database of(Product product) {
        Database created =
                product.isMySql() ? new Database(product, new JdbcPool(source, true, options, borrowers)) : postgres;
        Database earlier = found.compareAndExchange(null, created);
        return earlier == null ? created : earlier;
    }

    /** Builds a call at once, so that invalid arguments throw. */
    <T> Mono<T> call(Function<Database, Mono<T>> call) {
        Database known = found.get();
        Mono<T> built = call.apply(known == null ? postgres : known);
        return known != null ? built : find().flatMap(database -> database == postgres ? built : call.apply(database));
    }

    Mono<Database> find() {
        return Mono.fromSupplier(found::get)
                .switchIfEmpty(JdbcCalls.on(borrowers, () -> {
                            try (Connection connection = postgres.pool().checkOut(source::getConnection)) {
                                return of(connection);
                            }
                        })
                        .onErrorMap(e -> !(e instanceof FencingException), this::ofConnecting)
                        .timeout(options.replyTimeout(), Mono.error(() -> FenceErrors.noConnection(WHAT, options))));
    }

    private Throwable ofConnecting(Throwable error) {
        JdbcPool pool = postgres.pool();
        return MySqlFailure.isLoginRejected(error, pool::number)
                ? new MySqlErrors(pool::number).ofConnecting(WHAT, error)
                : new FenceErrors(pool::state).ofConnecting(WHAT, error);
    }
}
