package io.reactivelock.spring.fenced;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.spring.internal.FactoryProxy;
import io.reactivelock.spring.internal.FencedPools;
import io.reactivelock.spring.internal.Pool;
import io.reactivelock.spring.internal.PoolProxies;
import io.reactivelock.spring.internal.PoolProxy;
import io.reactivelock.spring.internal.PoolState;
import io.reactivelock.spring.internal.Targets;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.r2dbc.connection.TransactionAwareConnectionFactoryProxy;
import org.springframework.r2dbc.connection.lookup.AbstractRoutingConnectionFactory;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Post-processor that fences each physical {@link ConnectionFactory}, whether it is a bean or the target of one. Spring's
 * wrappers and routers stay above the fence, so that whoever commits passes it.
 */
@SuppressWarnings("serial") // like its superclass: a post-processor is never serialised
final class FencedConnectionFactories extends PoolProxies<ConnectionFactory> {
    private final transient Map<ConnectionFactory, FactoryPool> known =
            Collections.synchronizedMap(new IdentityHashMap<>());

    FencedConnectionFactories(ConfigurableListableBeanFactory beans, FencedPools pools) {
        super(beans, pools, ConnectionFactory.class, "create");
    }

    @Override
    protected boolean onlyDelegates(Class<?> type) {
        return DelegatingConnectionFactory.class.isAssignableFrom(type);
    }

    @Override
    protected List<Class<?>> added() {
        return List.of(PoolProxy.class, FactoryProxy.class);
    }

    @Override
    protected ConnectionFactory fence(ConnectionFactory given, String name, Pool.Role role) {
        ConnectionFactory factory = behind(given);
        ConnectionFactory delegating = onlyDelegates(factory.getClass()) ? factory : sharingInside(factory);
        if (delegating != null) {
            new Targets<>(delegating, ConnectionFactory.class)
                    .replace("targetConnectionFactory", target -> fence(target, name + "[target]", role));
            return factory;
        }
        FactoryPool pool = known.computeIfAbsent(factory, first -> register(first, name));
        pool.takeRole(role);
        if (factory instanceof AbstractRoutingConnectionFactory) {
            pool.routes(() -> fenceTargets(factory, pool));
            fenceTargets(factory, pool);
        }
        return proxy(factory, call -> lend(pool, call));
    }

    /** Finds the wrapper that shares the connection of a transaction. A fence above it would not see the commit. */
    private static @Nullable ConnectionFactory sharingInside(ConnectionFactory factory) {
        if (factory instanceof TransactionAwareConnectionFactoryProxy) {
            return factory;
        }
        return factory instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof ConnectionFactory inner
                ? sharingInside(inner)
                : null;
    }

    private FactoryPool register(ConnectionFactory factory, String name) {
        FactoryPool pool = new FactoryPool(name, factory, pools);
        pools.add(pool);
        return pool;
    }

    private boolean fenceTargets(ConnectionFactory router, FactoryPool pool) {
        Pool.Role role = pool.role() == Pool.Role.OTHER ? Pool.Role.OTHER : Pool.Role.TENANT;
        Targets<ConnectionFactory> targets = new Targets<>(router, ConnectionFactory.class);
        boolean hasChanged = targets.replaceAll(
                "resolvedConnectionFactories", (key, target) -> fence(target, pool.name() + "[" + key + "]", role));
        return targets.replace(
                        "resolvedDefaultConnectionFactory", target -> fence(target, pool.name() + "[default]", role))
                || hasChanged;
    }

    private static Object lend(FactoryPool pool, MethodInvocation call) throws Throwable {
        @SuppressWarnings("unchecked") // the contract of ConnectionFactory
        Publisher<? extends Connection> request =
                (Publisher<? extends Connection>) Objects.requireNonNull(call.proceed());
        Mono<Connection> connection = pool.lend(request);
        return call.getMethod().getReturnType() == Flux.class ? connection.flux() : connection;
    }

    @Override
    public void findOthers() {
        noteEarlyBeans();
        beans.getBeansOfType(DatabaseClient.class, false, false).forEach((name, client) -> {
            if (pools.isOn() && !isReached(client.getConnectionFactory())) {
                pools.addUnreached(name, PoolState.HIDDEN);
            }
        });
    }

    /** A mock of a client has no factory. */
    private boolean isReached(@Nullable ConnectionFactory factory) {
        return factory == null
                || isKnown(factory)
                || (factory instanceof Wrapped<?> wrapper
                        && wrapper.unwrap() instanceof ConnectionFactory inner
                        && isReached(inner));
    }
}
