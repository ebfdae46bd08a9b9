package io.reactivelock.quarkus.internal;

import io.quarkus.arc.DefaultBean;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.time.Duration;
import javax.sql.DataSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The guard on the default JDBC datasource. */
@Singleton
class JdbcDatabase implements GuardedDatabase {
    private final JtaFence jta;

    JdbcDatabase(JtaFence jta) {
        this.jta = jta;
    }

    @Produces
    @Singleton
    @DefaultBean
    static JdbcFencingGuard guard(
            Instance<DataSource> pools, FencingGuardOptions options, Instance<FencingGuardObserver> observers) {
        DataSource pool = LockBeans.defaultBean(pools, "Fencing a blocking method needs a default JDBC datasource");
        return JdbcFencingGuard.create(pool, LockBeans.observed(options, observers));
    }

    @Override
    public boolean prepare(LockUsage usage, Settings settings) {
        boolean isFenced = usage.hasFencedMethod(false);
        if (!isFenced && !usage.injects(JdbcFencingGuard.class)) {
            return false;
        }
        if (isFenced && settings.get("quarkus.datasource.jdbc.transactions", "").equalsIgnoreCase("disabled")) {
            throw new IllegalStateException("@Locked cannot fence a datasource that ignores JTA transactions; remove"
                    + " quarkus.datasource.jdbc.transactions=disabled, or set fenced = false");
        }
        if (settings.initializesSchema) {
            jta.guard().createSchema();
        } else {
            jta.guard().verifySchema();
        }
        return true;
    }

    @Override
    public Mono<Long> deleteOldFences(Duration age) {
        return Mono.<Long>create(sink -> {
                    try {
                        sink.success(jta.guard().deleteOldFences(age));
                    } catch (InterruptedException cancelled) {
                        Thread.currentThread().interrupt();
                        sink.success();
                    }
                })
                .subscribeOn(Schedulers.boundedElastic());
    }
}
