package io.reactivelock.spring.internal.pools;

import org.springframework.aop.RawTargetAccess;
import org.springframework.core.InfrastructureProxy;

/** Implemented by each pool's proxy, so that Spring's transactions treat the proxy and the pool as one resource. */
public interface PoolProxy extends InfrastructureProxy, RawTargetAccess {
    /** Redeclared here, because Spring AOP would otherwise return the proxy instead of its target. */
    @Override
    Object getWrappedObject();
}
