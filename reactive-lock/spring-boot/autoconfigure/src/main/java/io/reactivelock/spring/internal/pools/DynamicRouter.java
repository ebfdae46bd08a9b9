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
import javax.sql.DataSource;
import org.springframework.util.ReflectionUtils;

/**
 * The router of the library dynamic-datasource. Inside {@code @DSTransactional}, it lends one connection again and
 * again, and commits below it. Its targets must therefore have their fences before they lend. Thread-safe.
 */
final class DynamicRouter {
    private static final String ROUTER = "com.baomidou.dynamic.datasource.DynamicRoutingDataSource";
    private static final String ITEM = "com.baomidou.dynamic.datasource.ds.ItemDataSource";
    private static final String SHARED = "com.baomidou.dynamic.datasource.tx.ConnectionProxy";
    private static final String TARGETS = "dataSourceMap";
    private static final String GROUPS = "groupDataSources";

    private final Targets<DataSource> router;
    private final Map<?, ?> targets;
    private volatile Set<Object> fenced = Set.of();
    private volatile int count;
    private Set<DataSource> pools = Set.of(); // guarded by this

    private DynamicRouter(DataSource source) {
        this.router = new Targets<>(source, DataSource.class);
        this.targets = Objects.requireNonNull(router.map(TARGETS));
    }

    /** A version with other fields counts as an unknown wrapper, whose shared connections are refused. */
    static boolean is(DataSource source) {
        return type(source, ROUTER)
                .filter(type -> ReflectionUtils.findField(type, TARGETS) != null
                        && ReflectionUtils.findField(type, GROUPS) != null)
                .isPresent();
    }

    static DynamicRouter of(DataSource source) {
        return new DynamicRouter(source);
    }

    static boolean shares(Connection connection) {
        return connection.getClass().getName().equals(SHARED);
    }

    private static Optional<Class<?>> type(Object source, String name) {
        for (Class<?> type = source.getClass(); type != null; type = type.getSuperclass()) {
            if (type.getName().equals(name)) {
                return Optional.of(type);
            }
        }
        return Optional.empty();
    }

    /**
     * Fences the targets that the router has gained.
     *
     * @param fence gets the key and the pool of a target, and returns the object to use in its place
     * @param forget gets each such object that the router has dropped, as some applications do after each query
     */
    void followTargets(BiFunction<Object, DataSource, DataSource> fence, Consumer<DataSource> forget) {
        if (targets.size() != count || !fenced.containsAll(targets.values())) {
            fenceAll(fence, forget);
        }
    }

    /** An item keeps its place, because applications cast it, and the router closes the pool that it knows. */
    private synchronized void fenceAll(BiFunction<Object, DataSource, DataSource> fence, Consumer<DataSource> forget) {
        Set<Object> done = Collections.newSetFromMap(new IdentityHashMap<>());
        Set<DataSource> present = Collections.newSetFromMap(new IdentityHashMap<>());
        BiFunction<Object, DataSource, DataSource> noting = fence.andThen(pool -> {
            present.add(pool);
            return pool;
        });
        BiFunction<Object, DataSource, DataSource> replacement = (key, target) -> {
            DataSource result = target;
            if (type(target, ITEM).isPresent()) {
                new Targets<>(target, DataSource.class).replace("dataSource", pool -> noting.apply(key, pool));
            } else {
                result = noting.apply(key, target);
            }
            done.add(result);
            return result;
        };
        count = targets.size();
        router.replaceAll(TARGETS, replacement);
        for (Object group : Objects.requireNonNull(router.map(GROUPS)).values()) {
            new Targets<>(group, DataSource.class).replaceAll(TARGETS, replacement);
        }
        pools.stream().filter(pool -> !present.contains(pool)).forEach(forget);
        pools = present;
        fenced = done;
    }
}
