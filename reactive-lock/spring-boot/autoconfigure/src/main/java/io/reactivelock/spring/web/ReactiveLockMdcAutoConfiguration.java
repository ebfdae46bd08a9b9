package io.reactivelock.spring.web;

import io.micrometer.context.ContextRegistry;
import io.micrometer.context.ThreadLocalAccessor;
import io.reactivelock.Lease;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configuration that adds the lock name and fencing token to the MDC of work under a lock. It takes effect with
 * {@code spring.reactor.context-propagation=auto}.
 */
@AutoConfiguration
@ConditionalOnClass({ContextRegistry.class, MDC.class})
@ConditionalOnEnabled({"reactive-lock.enabled", "reactive-lock.mdc.enabled"})
public final class ReactiveLockMdcAutoConfiguration {
    /** Called by Spring. */
    ReactiveLockMdcAutoConfiguration() {}

    /** The registry is JVM-wide and keeps one accessor per key, so a later application replaces this one. */
    @Bean
    LeaseMdc reactiveLockLeaseMdc() {
        LeaseMdc accessor = new LeaseMdc();
        ContextRegistry.getInstance().registerThreadLocalAccessor(accessor);
        return accessor;
    }

    /**
     * Accessor that copies the innermost lease of the Reactor Context to the MDC: its name as {@code lock} and its
     * token as {@code lockToken}. The accessor's key must be the Context key under which the core module stores the
     * lease.
     */
    static final class LeaseMdc implements ThreadLocalAccessor<Lease> {
        static final String LOCK = "lock";
        static final String TOKEN = "lockToken";

        private static final ThreadLocal<@Nullable Lease> CURRENT = new ThreadLocal<>();

        @Override
        public Object key() {
            return Lease.class;
        }

        @Override
        public @Nullable Lease getValue() {
            return CURRENT.get();
        }

        @Override
        public void setValue(Lease lease) {
            CURRENT.set(lease);
            MDC.put(LOCK, lease.name());
            MDC.put(TOKEN, String.valueOf(lease.token().value()));
        }

        @Override
        public void setValue() {
            CURRENT.remove();
            MDC.remove(LOCK);
            MDC.remove(TOKEN);
        }
    }
}
