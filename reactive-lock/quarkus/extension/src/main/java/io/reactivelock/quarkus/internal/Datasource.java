package io.reactivelock.quarkus.internal;

import io.quarkus.arc.ClientProxy;
import io.quarkus.arc.InjectableBean;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.context.ContextNotActiveException;
import jakarta.enterprise.context.Dependent;
import jakarta.enterprise.inject.Default;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.spi.Bean;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A JDBC or reactive pool of the application.
 *
 * @param names those of its beans. A producer can offer a named datasource as the default one
 */
record Datasource<T>(T pool, List<String> names) {
    static final String DEFAULT = "<default>";

    /**
     * Returns each active pool once. It skips beans of a shorter scope, which should only select or wrap a pool.
     *
     * @param unwrap returns the pool behind a bean
     */
    static <T> List<Datasource<T>> all(Instance<T> beans, UnaryOperator<T> unwrap) {
        IdentityHashMap<T, Datasource<T>> found = new IdentityHashMap<>();
        for (Instance.Handle<T> handle : beans.handles()) {
            Bean<T> bean = handle.getBean();
            if (isActive(bean) && (bean.getScope() == ApplicationScoped.class || bean.getScope() == Singleton.class)) {
                T pool = unwrap.apply(ClientProxy.unwrap(handle.get()));
                found.computeIfAbsent(pool, first -> new Datasource<>(pool, new ArrayList<>()))
                        .names()
                        .add(nameOf(bean));
            }
        }
        return List.copyOf(found.values());
    }

    /** Throws for a {@code @Dependent} bean with a pool of its own, because each injection point gets another one. */
    static <T> void requireShared(Instance<T> beans, UnaryOperator<T> unwrap, Settings settings) {
        Set<T> shared = Collections.newSetFromMap(new IdentityHashMap<>());
        all(beans, unwrap).forEach(datasource -> shared.add(datasource.pool()));
        for (Instance.Handle<T> handle : beans.handles()) {
            Bean<T> bean = handle.getBean();
            Datasource<Bean<T>> produced = new Datasource<>(bean, List.of(nameOf(bean)));
            if (isActive(bean)
                    && bean.getScope() == Dependent.class
                    && !produced.isExcluded(settings)
                    && !selects(handle, pool -> shared.contains(unwrap.apply(pool)))) {
                throw produced.invisible("its bean is @Dependent; make it @ApplicationScoped");
            }
        }
    }

    private static <T> boolean selects(Instance.Handle<T> handle, Predicate<T> isShared) {
        try {
            return isShared.test(ClientProxy.unwrap(handle.get()));
        } catch (ContextNotActiveException perRequest) {
            return true; // like a request-scoped bean
        }
    }

    /** Returns whether there is one default bean, which Quarkus has not deactivated, as it does without a URL. */
    static boolean hasDefault(Instance<?> beans) {
        return beans.isResolvable() && isActive(beans.getHandle().getBean());
    }

    private static boolean isActive(Bean<?> bean) {
        return ((InjectableBean<?>) bean).isActive();
    }

    private static String nameOf(Bean<?> bean) {
        String unnamed = bean.getQualifiers().contains(Default.Literal.INSTANCE)
                ? DEFAULT
                : bean.getBeanClass().getSimpleName();
        return bean.getQualifiers().stream()
                .flatMap(qualifier -> qualifier instanceof Named named ? Stream.of(named.value()) : Stream.empty())
                .filter(name -> !name.isEmpty())
                .findAny()
                .orElse(Objects.requireNonNullElse(bean.getName(), unnamed));
    }

    boolean isExcluded(Settings settings) {
        return names.stream().anyMatch(settings.excludedPools::contains);
    }

    /** Returns the message for a lock holder's write that cannot be checked. */
    String rejection(String reason) {
        return "the lock cannot protect a write to the datasource '" + names.get(0) + "': " + reason + ". If it holds"
                + " no guarded data, list it in " + Settings.EXCLUDE;
    }

    /** Returns the startup failure for a pool whose statements or commits the guard cannot see. */
    IllegalStateException invisible(String reason) {
        return new IllegalStateException("@Locked cannot fence the datasource '" + names.get(0) + "', because " + reason
                + ". If it holds no guarded data, list it in " + Settings.EXCLUDE
                + ". Methods with fenced = false need no guard");
    }
}
