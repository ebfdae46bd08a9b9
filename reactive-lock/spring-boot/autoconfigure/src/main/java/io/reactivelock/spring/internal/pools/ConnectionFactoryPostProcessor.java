package io.reactivelock.spring.internal.pools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Wrapped;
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
public final class ConnectionFactoryPostProcessor extends PoolPostProcessor<ConnectionFactory> {
    private final transient Map<ConnectionFactory, R2dbcPoolFence> known =
            Collections.synchronizedMap(new IdentityHashMap<>());

    public ConnectionFactoryPostProcessor(ConfigurableListableBeanFactory beans, FencedPools pools) {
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
    protected ConnectionFactory fence(ConnectionFactory given, String name, PoolFence.Role role) {
        ConnectionFactory factory = behind(given);
        ConnectionFactory delegating = onlyDelegates(factory.getClass()) ? factory : sharingInside(factory);
        if (delegating != null) {
            new Targets<>(delegating, ConnectionFactory.class)
                    .replace("targetConnectionFactory", target -> fence(target, name + "[target]", role));
            return factory;
        }
        R2dbcPoolFence fence = known.computeIfAbsent(factory, first -> register(first, name));
        fence.takeRole(role);
        if (factory instanceof AbstractRoutingConnectionFactory) {
            fence.routes(() -> fenceTargets(factory, fence));
            fenceTargets(factory, fence);
        }
        return proxy(factory, call -> getConnection(fence, call));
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

    private R2dbcPoolFence register(ConnectionFactory factory, String name) {
        R2dbcPoolFence fence = new R2dbcPoolFence(name, factory, pools);
        pools.add(fence);
        return fence;
    }

    private boolean fenceTargets(ConnectionFactory router, R2dbcPoolFence fence) {
        PoolFence.Role role = fence.role().ofTargets();
        Targets<ConnectionFactory> targets = new Targets<>(router, ConnectionFactory.class);
        boolean hasChanged = targets.replaceAll(
                "resolvedConnectionFactories", (key, target) -> fence(target, fence.name() + "[" + key + "]", role));
        return targets.replace(
                        "resolvedDefaultConnectionFactory", target -> fence(target, fence.name() + "[default]", role))
                || hasChanged;
    }

    private static Object getConnection(R2dbcPoolFence fence, MethodInvocation call) throws Throwable {
        @SuppressWarnings("unchecked") // the contract of ConnectionFactory
        Publisher<? extends Connection> request =
                (Publisher<? extends Connection>) Objects.requireNonNull(call.proceed());
        Mono<Connection> connection = fence.getConnection(request);
        return call.getMethod().getReturnType() == Flux.class ? connection.flux() : connection;
    }

    @Override
    public void findOthers() {
        noteOtherBeans();
        BeanDefinitionInspector.singletons(beans, DatabaseClient.class).forEach((name, client) -> {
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
