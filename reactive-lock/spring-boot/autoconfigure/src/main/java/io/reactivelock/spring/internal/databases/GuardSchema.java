package io.reactivelock.spring.internal.databases;

import io.reactivelock.shared.internal.framework.StartupChecks;
import io.reactivelock.spring.internal.StartupException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import reactor.core.publisher.Mono;

/** The guard's schema in the database of a primary pool, for code that must load without an SQL guard. */
public interface GuardSchema {
    /** The name of the bean for the primary {@code DataSource}. */
    String JDBC = "reactiveLockJdbcGuardSchema";

    /** The name of the bean for the primary {@code ConnectionFactory}. */
    String R2DBC = "reactiveLockR2dbcGuardSchema";

    /**
     * The name of the {@code Mono} bean that emits the primary pool's guard once its schema is set up, or completes
     * empty if that pool needs no guard. It is absent if the application defines a guard.
     */
    String PRIMARY_GUARD = "reactiveLockPrimaryGuard";

    /** Returns the reason if the database has no guard. */
    Optional<StartupException> whyUnavailable();

    /** Sets the schema up and waits for that. If the database is unreachable, it goes on in the background. */
    void prepare();

    /** Makes the next locked call verify the schema. Returns whether that call would also create it. */
    boolean invalidate();

    /** Verifies the schema now, and creates it if necessary. Does nothing if the application has not used it. */
    Mono<Void> repair();

    /** Repeats {@link #prepare} if the application injects the guard or enforces a table, which cannot wait for a call. */
    void restore();

    /** Returns the beans that exist already, so it never blocks. */
    static List<GuardSchema> in(ConfigurableListableBeanFactory beans) {
        return Stream.of(JDBC, R2DBC)
                .map(beans::getSingleton)
                .filter(Objects::nonNull)
                .map(GuardSchema.class::cast)
                .toList();
    }

    /** Returns whether a call has failed for lack of a schema that the next call will create. */
    static boolean invalidateIfMissing(ConfigurableListableBeanFactory beans, Throwable failure) {
        boolean isRepairable = false;
        if (Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(32) // a chain of causes can have a cycle
                .anyMatch(StartupChecks::lacksGuardSchema)) {
            for (GuardSchema schema : in(beans)) {
                isRepairable |= schema.invalidate();
            }
        }
        return isRepairable;
    }
}
