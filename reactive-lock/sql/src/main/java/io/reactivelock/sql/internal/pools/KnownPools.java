package io.reactivelock.sql.internal.pools;

import io.reactivelock.shared.internal.HiddenPart;
import java.lang.reflect.InvocationTargetException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/** The list of the kinds of pools, and the one place that asks which of them is behind a data source. */
final class KnownPools {
    private static final List<PoolKind> ALL =
            List.of(new HikariKind(), new DbcpKind(), new TomcatKind(), new AgroalKind());

    private static final String ADVICE = "Use a supported version of the pool, and on the module path open its packages"
            + " to io.reactivelock.sql.";
    private static final HiddenPart LOGIN = new HiddenPart(
            "its login", "the guard borrows its second connection, which an exhausted pool delays", ADVICE);
    private static final HiddenPart ENTRIES =
            new HiddenPart("its entries", "it may lend a connection that this library has ended", ADVICE);

    private KnownPools() {}

    /** A pool, and its kind. */
    record Found(PoolKind kind, Object pool) {

        /** Logs in outside the pool, unless its version or its settings prevent that. */
        Optional<Connection> connect() throws SQLException {
            try {
                return kind.connect(pool);
            } catch (InvocationTargetException e) {
                throw e.getCause() instanceof SQLException ofDriver
                        ? ofDriver
                        : new SQLException(
                                "could not log in beside " + pool.getClass().getName(), "08001", e);
            } catch (ReflectiveOperationException | ClassCastException | LinkageError otherVersion) {
                LOGIN.warnOnce(pool);
                return Optional.empty();
            }
        }
    }

    /** Finds the pool behind a source. This method may block, because a wrapper may. */
    static Optional<Found> behind(DataSource source) {
        return ALL.stream()
                .flatMap(kind -> pool(kind, source).map(pool -> new Found(kind, pool)).stream())
                .findFirst();
    }

    private static Optional<Object> pool(PoolKind kind, DataSource source) {
        return kind.pools().isInstance(source) ? Optional.of(source) : Handles.unwrap(source, kind.pools());
    }

    /** Tells whether a class belongs to a known pool. */
    static boolean own(Class<?> type) {
        return ALL.stream().flatMap(kind -> kind.packages().stream()).anyMatch(type.getName()::startsWith);
    }

    /** Begins the eviction from the pool that has lent a connection, if that pool is known. */
    static Optional<PoolKind.Eviction> evict(DataSource source, Connection handle, Connection own) throws SQLException {
        for (PoolKind kind : ALL) {
            Object pool = pool(kind, source).orElse(null);
            try {
                Optional<PoolKind.Eviction> begun = kind.evict(pool, handle, own);
                if (begun.isPresent()) {
                    return begun;
                }
            } catch (ReflectiveOperationException | ClassCastException otherVersion) {
                ENTRIES.warnOnce(pool == null ? handle : pool);
                return Optional.of(() -> false);
            }
        }
        return Optional.empty();
    }

    static boolean leaveSetUpOpen(DataSource source) {
        for (PoolKind kind : ALL) {
            if (kind.leavesSetUpOpen(source)) {
                return true;
            }
        }
        return false;
    }

    /** Tells whether a wrapper or a subclass hides a pool that leaves its own statements uncommitted. */
    static boolean hideOpenSetUp(DataSource source) {
        return !leaveSetUpOpen(source)
                && behind(source)
                        .filter(found -> found.kind().hasUncommittedSetUp(found.pool()))
                        .isPresent();
    }

    static Optional<PoolTwin> twin(DataSource source) throws SQLException {
        for (PoolKind kind : ALL) {
            Optional<PoolTwin> twin = kind.twin(source);
            if (twin.isPresent()) {
                return twin;
            }
        }
        return Optional.empty();
    }
}
