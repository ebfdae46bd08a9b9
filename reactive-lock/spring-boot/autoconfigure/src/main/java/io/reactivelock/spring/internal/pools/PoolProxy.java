package io.reactivelock.spring.internal.pools;

import org.springframework.aop.RawTargetAccess;
import org.springframework.core.InfrastructureProxy;

/** The proxy of a pool, which Spring's transactions take for the same resource as that pool. */
public interface PoolProxy extends InfrastructureProxy, RawTargetAccess {
    /** Declared again, because Spring's AOP would otherwise return the proxy in the place of its target. */
    @Override
    Object getWrappedObject();
}
