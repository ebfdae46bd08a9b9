package io.reactivelock.blocking.internal.hibernate;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.hibernate.ConnectionReleaseMode;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.metamodel.mapping.ModelPart;
import org.jspecify.annotations.Nullable;

/**
 * Proves that a new connection finds the same row for an entity as its session did, whichever tenant a transaction has
 * selected. That is so if the session has used one database, in which each table name of the entity's load belongs to
 * exactly one table, without row security. An instance serves one lock, because a tenant can be added at any time.
 */
final class SameRows {
    /** The session's property with the identity of its database, which is empty if it has had several. */
    private static final String DATABASE = "io.reactivelock.database";

    /** Skips the schemas that the user cannot reach, unless it can switch to another role. */
    private static final String PG_CLASS = """
            SELECT relnamespace::regnamespace::text, relname, relkind IN ('r', 'p', 'm') AND NOT relrowsecurity
            FROM pg_catalog.pg_class WHERE relkind IN ('r', 'p', 'm', 'v', 'f')
            AND relnamespace <> 'information_schema'::regnamespace
            AND (has_schema_privilege(session_user, relnamespace, 'USAGE') OR EXISTS (
              SELECT FROM pg_catalog.pg_auth_members m JOIN pg_catalog.pg_roles r ON r.oid = m.member
              WHERE rolname = session_user))
            AND relname IN\s""";

    private static final String INFORMATION_SCHEMA = """
            SELECT table_schema, table_name, table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')
            FROM information_schema.tables
            WHERE lower(table_schema) NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')
            AND table_name IN\s""";

    private final SessionImplementor session;
    private final MappedTables tables;
    private final Map<String, Boolean> isPlain = new HashMap<>();

    SameRows(SessionImplementor session, MappedTables tables) {
        this.session = session;
        this.tables = tables;
    }

    static void remember(SessionImplementor session) {
        if (session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()
                && session.getPersistenceContextInternal().getNumberOfManagedEntities() > 0) {
            String database = session.doReturningWork(SameRows::identity);
            session.setProperty(DATABASE, isOnlyDatabase(session, database) ? database : "");
        }
    }

    /**
     * Tenants can share a URL, and have a user each. On MySQL, asking for the user costs a query, and only the catalog
     * decides which table a name means.
     */
    private static String identity(Connection connection) throws SQLException {
        DatabaseMetaData database = connection.getMetaData();
        String tenant = switch (database.getDatabaseProductName()) {
            case "PostgreSQL", "H2" -> database.getUserName();
            case "MySQL", "MariaDB" -> connection.getCatalog();
            default -> "";
        };
        return database.getURL() + " " + tenant;
    }

    /** A session that releases its connections itself may have used any database. */
    private static boolean isOnlyDatabase(SessionImplementor session, String database) {
        return session.getJdbcCoordinator()
                                .getLogicalConnection()
                                .getConnectionHandlingMode()
                                .getReleaseMode()
                        == ConnectionReleaseMode.ON_CLOSE
                && database.equals(session.getProperties().getOrDefault(DATABASE, database));
    }

    /** Returns the entities for which the proof holds, also for their loaded collections. */
    List<Object> filter(List<Object> entities) {
        if (entities.isEmpty()) {
            return entities;
        }
        PersistenceContext context = session.getPersistenceContextInternal();
        IdentityHashMap<ModelPart, List<Object>> owners = new IdentityHashMap<>();
        entities.forEach(
                entity -> owners.computeIfAbsent(context.getEntry(entity).getPersister(), _ -> new ArrayList<>())
                        .add(entity));
        context.forEachCollectionEntry(
                (own, entry) -> {
                    if (own.wasInitialized() && entry.getLoadedPersister() != null) {
                        owners.computeIfAbsent(entry.getLoadedPersister().getAttributeMapping(), _ -> new ArrayList<>())
                                .add(own.getOwner());
                    }
                },
                false);
        Set<String> unknown = new HashSet<>();
        owners.keySet().forEach(part -> unknown.addAll(tables.of(part)));
        unknown.removeAll(isPlain.keySet());
        if (!unknown.isEmpty()) {
            List<Table> found = session.doReturningWork(connection -> lookUp(connection, unknown));
            unknown.forEach(name -> isPlain.put(name, isOnePlainTable(name, found)));
        }
        Set<Object> unproven = Collections.newSetFromMap(new IdentityHashMap<>());
        owners.forEach((part, own) -> {
            if (!tables.of(part).stream().allMatch(name -> isPlain.getOrDefault(name, false))) {
                unproven.addAll(own);
            }
        });
        return entities.stream().filter(entity -> !unproven.contains(entity)).toList();
    }

    private record Table(String schema, String name, boolean isPlain) {}

    private List<Table> lookUp(Connection connection, Set<String> mapped) throws SQLException {
        String catalog = catalogQuery(connection);
        if (catalog == null || !isOnlyDatabase(session, identity(connection))) {
            return List.of();
        }
        List<String> names = mapped.stream()
                .map(name -> parts(name).getLast())
                .flatMap(name -> Stream.of(name, name.toLowerCase(Locale.ROOT), name.toUpperCase(Locale.ROOT)))
                .distinct()
                .toList();
        List<Table> found = new ArrayList<>();
        try (PreparedStatement query =
                connection.prepareStatement(catalog + "(?" + ", ?".repeat(names.size() - 1) + ")")) {
            for (int i = 0; i < names.size(); i++) {
                query.setString(i + 1, names.get(i));
            }
            try (ResultSet rows = query.executeQuery()) {
                while (rows.next()) {
                    found.add(new Table(parts(rows.getString(1)).getLast(), rows.getString(2), rows.getBoolean(3)));
                }
            }
        }
        return List.copyOf(found);
    }

    /** Returns null for a database that may have other ways to select a tenant. */
    private static @Nullable String catalogQuery(Connection connection) throws SQLException {
        return switch (connection.getMetaData().getDatabaseProductName()) {
            case "PostgreSQL" -> PG_CLASS;
            case "MySQL", "MariaDB", "H2" -> INFORMATION_SCHEMA;
            default -> null;
        };
    }

    private static boolean isOnePlainTable(String mapped, List<Table> found) {
        List<String> name = parts(mapped).reversed();
        List<Table> matches = found.stream()
                .filter(table -> table.name().equalsIgnoreCase(name.getFirst()))
                .filter(table -> name.size() == 1 || table.schema().equalsIgnoreCase(name.get(1)))
                .toList();
        return matches.size() == 1 && matches.getFirst().isPlain();
    }

    /** Splits a qualified name. The query of a {@code @Subselect} ends in a parenthesis, and so matches no table. */
    private static List<String> parts(String name) {
        return List.of(name.replace("\"", "").replace("`", "").split("\\.", -1));
    }
}
