package io.reactivelock.spring.internal.pools;

import io.r2dbc.spi.Wrapped;
import org.springframework.aop.RawTargetAccess;

/**
 * Implemented by the proxy of a {@code ConnectionFactory}. It lets a guard unwrap the proxy to the driver's factory,
 * under which fenced leases are registered.
 */
public interface FactoryProxy extends Wrapped<Object>, RawTargetAccess {
    /** Redeclared here, because Spring AOP would otherwise return the proxy instead of its target. */
    @Override
    Object unwrap();
}
