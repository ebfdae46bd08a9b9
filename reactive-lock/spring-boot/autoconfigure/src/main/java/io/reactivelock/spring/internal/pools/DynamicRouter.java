package io.reactivelock.spring.internal.pools;

import java.sql.Connection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.util.ReflectionUtils;

/**
 * Support for the router of the dynamic-datasource library. Inside {@code @DSTransactional}, it returns the same
 * connection repeatedly and commits on the target's connection. Its targets must therefore be fenced before the
 * checkout. Thread-safe.
 */
final class DynamicRouter implements JdbcRouterFence.Router {
    private static final String ROUTER = "com.baomidou.dynamic.datasource.DynamicRoutingDataSource";
    private static final String ITEM = "com.baomidou.dynamic.datasource.ds.ItemDataSource";
    private static final String SHARED = "com.baomidou.dynamic.datasource.tx.ConnectionProxy";
    private static final String TARGETS = "dataSourceMap";
    private static final String GROUPS = "groupDataSources";

    private final TargetAccessor<DataSource> router;
    private final Map<?, ?> targets;
    private final BiFunction<Object, DataSource, DataSource> fence;
    private final Consumer<DataSource> forget;
    private volatile Set<Object> fenced = Set.of();
    private volatile int count;
    private Set<DataSource> pools = Set.of(); // guarded by this

    /**
     * @param fence takes a target's key and pool, and returns the pool's replacement
     * @param forget receives each replacement that the router has dropped, as some applications do after every query
     */
    DynamicRouter(DataSource source, BiFunction<Object, DataSource, DataSource> fence, Consumer<DataSource> forget) {
        this.fence = fence;
        this.forget = forget;
        this.router = new TargetAccessor<>(source, DataSource.class);
        this.targets = Objects.requireNonNull(router.map(TARGETS));
    }

    /**
     * Recognises the router. A version with other fields is treated as an unknown wrapper, whose shared connections are
     * rejected.
     */
    static boolean is(DataSource source) {
        return type(source, ROUTER)
                .filter(type -> ReflectionUtils.findField(type, TARGETS) != null
                        && ReflectionUtils.findField(type, GROUPS) != null)
                .isPresent();
    }

    static boolean shares(Connection connection) {
        return connection.getClass().getName().equals(SHARED);
    }

    private static Optional<Class<?>> type(Object source, String name) {
        return Stream.<Class<?>>iterate(source.getClass(), Objects::nonNull, Class::getSuperclass)
                .filter(type -> type.getName().equals(name))
                .findFirst();
    }

    @Override
    public void beforeCheckout(PoolFence routerFence) {
        if (targets.size() != count || !fenced.containsAll(targets.values())) {
            fenceTargets(routerFence);
        }
    }

    /**
     * Replaces the pool inside each {@code ItemDataSource} but keeps the item, because applications cast to that class
     * and the router closes the pool through it.
     */
    @Override
    public synchronized boolean fenceTargets(PoolFence routerFence) {
        Set<Object> done = Collections.newSetFromMap(new IdentityHashMap<>());
        Set<DataSource> present = Collections.newSetFromMap(new IdentityHashMap<>());
        BiFunction<Object, DataSource, DataSource> recording = fence.andThen(pool -> {
            present.add(pool);
            return pool;
        });
        BiFunction<Object, DataSource, DataSource> replacement = (key, target) -> {
            DataSource result = target;
            if (type(target, ITEM).isPresent()) {
                new TargetAccessor<>(target, DataSource.class)
                        .replace("dataSource", pool -> recording.apply(key, pool));
            } else {
                result = recording.apply(key, target);
            }
            done.add(result);
            return result;
        };
        count = targets.size();
        router.replaceAll(TARGETS, replacement);
        for (Object group : Objects.requireNonNull(router.map(GROUPS)).values()) {
            new TargetAccessor<>(group, DataSource.class).replaceAll(TARGETS, replacement);
        }
        pools.stream().filter(pool -> !present.contains(pool)).forEach(forget);
        pools = present;
        fenced = done;
        return false; // a retry could return the same shared connection
    }
}
