package io.reactivelock.spring.internal.pools;

import io.r2dbc.spi.Wrapped;
import org.springframework.aop.RawTargetAccess;

/** The proxy of a factory. A guard on it must find the driver's factory below, under which the leases are recorded. */
public interface FactoryProxy extends Wrapped<Object>, RawTargetAccess {
    /** Declared again, because Spring's AOP would otherwise return the proxy in the place of its target. */
    @Override
    Object unwrap();
}
