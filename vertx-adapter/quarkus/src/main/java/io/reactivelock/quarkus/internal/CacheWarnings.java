package io.reactivelock.quarkus.internal;

import io.quarkus.hibernate.orm.runtime.JPAConfig;
import io.reactivelock.fencing.internal.hibernate.CacheInspector;
import io.reactivelock.quarkus.Locked;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional.TxType;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Warns at startup where a lock holder can still read Hibernate's second-level cache. */
@Singleton
class CacheWarnings {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    void warn(@Observes Startup event, Instance<JPAConfig> hibernate, LockUsage usage, Settings settings) {
        if (!settings.bypassesCache || usage.methods().isEmpty() || !hibernate.isResolvable()) {
            return;
        }
        try {
            inspect(hibernate.get(), usage, settings);
        } catch (LinkageError otherVersion) {
            LOG.warn("Could not look for cached entities in this version of Quarkus: " + otherVersion);
        }
    }

    private static void inspect(JPAConfig hibernate, LockUsage usage, Settings settings) {
        Set<String> cached = new TreeSet<>();
        for (var named : hibernate.getEntityManagerFactories()) {
            SessionFactoryImplementor unit = named.getItem2().unwrap(SessionFactoryImplementor.class);
            cached.addAll(CacheInspector.cachedEntities(unit));
            CacheInspector.warnings(unit).forEach(LOG::warn);
        }
        List<String> exposed = usage.methods().stream()
                .map(method -> LockedMethod.of(method, settings.defaults))
                .filter(CacheWarnings::canReadCache)
                .map(LockedMethod::name)
                .toList();
        if (!cached.isEmpty() && !exposed.isEmpty()) {
            LOG.warn(
                    "The locked methods {} can read an outdated copy of {} from the second-level cache. Load the"
                            + " entities that they update in a blocking transaction, or in a fenced Uni",
                    exposed,
                    cached);
        }
    }

    /** An unfenced Uni opens its own session. Outside a transaction, a blocking method uses that of the request. */
    private static boolean canReadCache(LockedMethod method) {
        TxType type = method.transactionType().orElse(null);
        if (LockedMethod.isReactive(method.source())) {
            return !method.locked().fenced()
                    && (type != null
                            || method.annotation(MethodValidator.WITH_TRANSACTION)
                                    .isPresent());
        }
        return type != TxType.REQUIRED && type != TxType.REQUIRES_NEW && type != TxType.MANDATORY;
    }
}
