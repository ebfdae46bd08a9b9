package io.reactivelock.spring.internal.pools;

import io.reactivelock.blocking.internal.ThreadLeases;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcOperations;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcAccessor;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** The wrappers and routers of spring-jdbc, which an application may lack. Each method is harmless without them. */
final class SpringDataSources {
    private final boolean isPresent;

    /** Fences a source, and returns the object to use in its place. */
    @FunctionalInterface
    interface Fencing {
        DataSource around(DataSource source, String name, PoolFence.Role role);
    }

    SpringDataSources(@Nullable ClassLoader loader) {
        this.isPresent = ClassUtils.isPresent("org.springframework.jdbc.datasource.DelegatingDataSource", loader);
    }

    /**
     * Tells whether a wrapper borrows later than its caller, or shares the connection of a transaction. A fence above it
     * would not see the commit.
     */
    boolean defers(Class<?> type) {
        return isPresent && Present.defers(type);
    }

    /** Tells whether a connection comes from such a wrapper. */
    boolean isDeferred(Connection connection) {
        return isPresent && Present.isDeferred(connection);
    }

    /** Returns the first source from the top that does not defer. */
    DataSource prompt(DataSource source) {
        return isPresent ? Present.prompt(source) : source;
    }

    /** Returns Spring's wrapper inside a wrapper of another library, such as a logging proxy. */
    Optional<DataSource> deferringInside(DataSource source) {
        return isPresent ? Present.deferringInside(source) : Optional.empty();
    }

    boolean hasTargets(DataSource source) {
        return isPresent && Present.hasTargets(source);
    }

    /** Puts the fence below a wrapper or a router, and tells whether that has changed a target. */
    boolean fenceTargets(DataSource source, String name, PoolFence.Role role, Fencing fencing) {
        return isPresent && Present.fenceTargets(source, name, role, fencing);
    }

    /** Asks a router for the connection of a writer, so that it does not choose a replica for a holder. */
    Connection asWriter(ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException {
        return isPresent ? Present.asWriter(borrow) : borrow.run();
    }

    /** Fences the pools that are no beans, but that a template, a client or a transaction manager has. */
    void fenceUsers(ListableBeanFactory beans, BiFunction<DataSource, String, DataSource> fence) {
        if (isPresent) {
            Present.fenceUsers(beans, fence);
        }
    }

    /** A class of its own, so that the JVM loads it only with spring-jdbc. */
    private static final class Present {
        /** The field of a {@link JdbcClient}, which has no getter. */
        private static final String TEMPLATE = "namedParamOps";

        static boolean defers(Class<?> type) {
            return LazyConnectionDataSourceProxy.class.isAssignableFrom(type)
                    || TransactionAwareDataSourceProxy.class.isAssignableFrom(type);
        }

        static boolean isDeferred(Connection connection) {
            return connection instanceof ConnectionProxy;
        }

        static DataSource prompt(DataSource source) {
            return defers(source.getClass())
                    ? prompt(Objects.requireNonNull(((DelegatingDataSource) source).getTargetDataSource()))
                    : source;
        }

        static Optional<DataSource> deferringInside(DataSource source) {
            try {
                for (Class<? extends DataSource> type :
                        List.of(TransactionAwareDataSourceProxy.class, LazyConnectionDataSourceProxy.class)) {
                    if (source.isWrapperFor(type)) {
                        return Optional.of(source.unwrap(type));
                    }
                }
                return Optional.empty();
            } catch (SQLException | RuntimeException noAnswer) {
                return Optional.empty(); // a router has no target yet; its connections show the same later
            }
        }

        static boolean hasTargets(DataSource source) {
            return source instanceof DelegatingDataSource || source instanceof AbstractRoutingDataSource;
        }

        static boolean fenceTargets(DataSource source, String name, PoolFence.Role role, Fencing fencing) {
            Targets<DataSource> targets = new Targets<>(source, DataSource.class);
            if (source instanceof AbstractRoutingDataSource) {
                PoolFence.Role ofTarget = role.ofTargets();
                boolean hasChanged = targets.replaceAll(
                        "resolvedDataSources",
                        (key, target) -> fencing.around(target, name + "[" + key + "]", ofTarget));
                return targets.replace(
                                "resolvedDefaultDataSource",
                                target -> fencing.around(target, name + "[default]", ofTarget))
                        || hasChanged;
            }
            if (source instanceof LazyConnectionDataSourceProxy lazy) {
                targets.replace(
                        "readOnlyDataSource",
                        replica ->
                                replica instanceof PrimaryForHolders ? replica : new PrimaryForHolders(replica, lazy));
            }
            return source instanceof DelegatingDataSource
                    && targets.replace("targetDataSource", target -> fencing.around(target, name + "[target]", role));
        }

        static Connection asWriter(ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException {
            boolean isReadOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
            try {
                return borrow.run();
            } finally {
                TransactionSynchronizationManager.setCurrentTransactionReadOnly(isReadOnly);
            }
        }

        static void fenceUsers(ListableBeanFactory beans, BiFunction<DataSource, String, DataSource> fence) {
            Map<String, JdbcAccessor> templates = BeanDefinitionInspector.singletons(beans, JdbcAccessor.class);
            Map<String, NamedParameterJdbcOperations> wrappers =
                    new TreeMap<>(BeanDefinitionInspector.singletons(beans, NamedParameterJdbcTemplate.class));
            BeanDefinitionInspector.singletons(beans, JdbcClient.class).forEach((name, client) -> {
                DirectFieldAccessor fields = new DirectFieldAccessor(client); // a mock has no template
                if (fields.isReadableProperty(TEMPLATE)
                        && fields.getPropertyValue(TEMPLATE) instanceof NamedParameterJdbcOperations named) {
                    wrappers.put(name, named);
                }
            });
            wrappers.forEach((name, named) -> {
                if (named.getJdbcOperations() instanceof JdbcAccessor template) {
                    templates.put(name, template);
                }
            });
            templates.forEach((name, template) ->
                    replace(template.getDataSource(), source -> fence.apply(source, name), template::setDataSource));
            BeanDefinitionInspector.singletons(beans, DataSourceTransactionManager.class)
                    .forEach((name, manager) -> replace(
                            manager.getDataSource(), source -> fence.apply(source, name), manager::setDataSource));
        }

        private static void replace(
                @Nullable DataSource old, UnaryOperator<DataSource> fence, Consumer<DataSource> set) {
            DataSource fenced = old == null ? null : fence.apply(old);
            if (fenced != old) {
                set.accept(fenced);
            }
        }
    }

    /** Takes the place of the replica of a lazy proxy, because a holder must read what its predecessor has written. */
    private static final class PrimaryForHolders extends DelegatingDataSource {
        private final LazyConnectionDataSourceProxy lazy;

        PrimaryForHolders(DataSource replica, LazyConnectionDataSourceProxy lazy) {
            super(replica);
            this.lazy = lazy;
        }

        @Override
        protected DataSource obtainTargetDataSource() {
            DataSource primary = Objects.requireNonNull(lazy.getTargetDataSource());
            Object pool = primary instanceof InfrastructureProxy proxy ? proxy.getWrappedObject() : primary;
            return ThreadLeases.fencedBy(pool).isEmpty() ? super.obtainTargetDataSource() : primary;
        }
    }
}
