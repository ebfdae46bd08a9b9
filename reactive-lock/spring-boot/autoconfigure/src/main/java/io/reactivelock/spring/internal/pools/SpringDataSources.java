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

/** Support for spring-jdbc's wrappers and routers. Every method is safe to call without that optional module. */
final class SpringDataSources {
    /** The field that holds a {@link JdbcClient}'s template. It has no getter. */
    private static final String TEMPLATE = "namedParamOps";

    /** Each method tests this before it uses a class of spring-jdbc. */
    private final boolean isPresent;

    /** Fences a data source, and returns the object to use instead. */
    @FunctionalInterface
    interface Fencing {
        DataSource around(DataSource source, String name, PoolFence.Role role);
    }

    SpringDataSources(@Nullable ClassLoader loader) {
        this.isPresent = ClassUtils.isPresent("org.springframework.jdbc.datasource.DelegatingDataSource", loader);
    }

    /**
     * Returns whether the class is a <em>deferring</em> proxy: a lazy one, which borrows at the first statement, or a
     * transaction-aware one, which shares the transaction's connection. A fence around it would not see the commit.
     */
    boolean defers(Class<?> type) {
        return isPresent
                && (LazyConnectionDataSourceProxy.class.isAssignableFrom(type)
                        || TransactionAwareDataSourceProxy.class.isAssignableFrom(type));
    }

    /** Returns whether a connection comes from a deferring proxy. */
    boolean isDeferred(Connection connection) {
        return isPresent && connection instanceof ConnectionProxy;
    }

    /** Returns the outermost data source that is not a deferring proxy. */
    DataSource skipDeferring(DataSource source) {
        return defers(source.getClass())
                ? skipDeferring(Objects.requireNonNull(((DelegatingDataSource) source).getTargetDataSource()))
                : source;
    }

    /** Finds a deferring proxy inside another library's wrapper, such as a logging proxy. */
    Optional<DataSource> findDeferring(DataSource source) {
        if (!isPresent) {
            return Optional.empty();
        }
        try {
            for (Class<? extends DataSource> type :
                    List.of(TransactionAwareDataSourceProxy.class, LazyConnectionDataSourceProxy.class)) {
                if (source.isWrapperFor(type)) {
                    return Optional.of(source.unwrap(type));
                }
            }
            return Optional.empty();
        } catch (SQLException | RuntimeException cannotUnwrap) {
            return Optional.empty(); // a router without a target; isDeferred detects its connections later
        }
    }

    boolean hasTargets(DataSource source) {
        return isPresent && (source instanceof DelegatingDataSource || source instanceof AbstractRoutingDataSource);
    }

    /** Fences the targets of a wrapper or router, and returns whether any was replaced. */
    boolean fenceTargets(DataSource source, String name, PoolFence.Role role, Fencing fencing) {
        if (!isPresent) {
            return false;
        }
        TargetAccessor<DataSource> targets = new TargetAccessor<>(source, DataSource.class);
        if (source instanceof AbstractRoutingDataSource) {
            PoolFence.Role targetRole = role.ofTargets();
            boolean hasChanged = targets.replaceAll(
                    "resolvedDataSources", (key, target) -> fencing.around(target, name + "[" + key + "]", targetRole));
            return targets.replace(
                            "resolvedDefaultDataSource",
                            target -> fencing.around(target, name + "[default]", targetRole))
                    || hasChanged;
        }
        if (source instanceof LazyConnectionDataSourceProxy lazy) {
            targets.replace(
                    "readOnlyDataSource",
                    replica -> replica instanceof LockAwareReplica ? replica : new LockAwareReplica(replica, lazy));
        }
        return source instanceof DelegatingDataSource
                && targets.replace("targetDataSource", target -> fencing.around(target, name + "[target]", role));
    }

    /** Clears the transaction's read-only flag during the checkout, so that a router does not choose a replica. */
    Connection asWriter(ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException {
        if (!isPresent) {
            return borrow.run();
        }
        boolean isReadOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
        TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
        try {
            return borrow.run();
        } finally {
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(isReadOnly);
        }
    }

    /** Fences the pools of templates, clients and transaction managers, which need not be beans themselves. */
    void fenceClientPools(ListableBeanFactory beans, BiFunction<DataSource, String, DataSource> fence) {
        if (!isPresent) {
            return;
        }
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
                .forEach((name, manager) ->
                        replace(manager.getDataSource(), source -> fence.apply(source, name), manager::setDataSource));
    }

    private static void replace(@Nullable DataSource old, UnaryOperator<DataSource> fence, Consumer<DataSource> set) {
        DataSource fenced = old == null ? null : fence.apply(old);
        if (fenced != old) {
            set.accept(fenced);
        }
    }

    /**
     * Replaces a lazy proxy's read-only data source. It sends lock holders to the primary, because they must see the
     * previous holder's writes.
     */
    private static final class LockAwareReplica extends DelegatingDataSource {
        private final LazyConnectionDataSourceProxy lazy;

        LockAwareReplica(DataSource replica, LazyConnectionDataSourceProxy lazy) {
            super(replica);
            this.lazy = lazy;
        }

        @Override
        protected DataSource obtainTargetDataSource() {
            DataSource primary = Objects.requireNonNull(lazy.getTargetDataSource());
            Object pool = primary instanceof InfrastructureProxy proxy ? proxy.getWrappedObject() : primary;
            return ThreadLeases.needsPrimary(pool) ? primary : super.obtainTargetDataSource();
        }
    }
}
