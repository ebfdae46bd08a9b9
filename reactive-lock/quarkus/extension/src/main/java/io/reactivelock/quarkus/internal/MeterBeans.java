package io.reactivelock.quarkus.internal;

import io.micrometer.core.instrument.MeterRegistry;
import io.reactivelock.LockObserver;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.micrometer.FencingGuardMetrics;
import io.reactivelock.micrometer.LockMetrics;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;

/** The observers that record the meters. There is no registry if Micrometer is disabled. */
@Singleton
class MeterBeans {
    @Produces
    @Singleton
    LockObserver lockMeters(Instance<MeterRegistry> registry) {
        return registry.isUnsatisfied() ? LockObserver.all() : LockMetrics.create(registry.get());
    }

    @Produces
    @Singleton
    FencingGuardObserver guardMeters(Instance<MeterRegistry> registry) {
        return registry.isUnsatisfied() ? FencingGuardObserver.all() : FencingGuardMetrics.create(registry.get());
    }
}
