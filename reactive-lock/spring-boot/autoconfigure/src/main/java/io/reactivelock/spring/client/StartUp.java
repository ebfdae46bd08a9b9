package io.reactivelock.spring.client;

import io.reactivelock.LockClient;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spring.client.ReactiveLockProperties.WarmUp;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.sql.internal.RetryingExecutor;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.Ordered;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The steps of startup that wait for a server, and their order. This is the only class here that blocks. It does so on
 * the startup thread, like Boot's own initializers.
 */
final class StartUp {
    /** Twice the time for which HikariCP and Tomcat's pool wait for a connection by default. */
    static final Duration CONNECT_LIMIT = Duration.ofMinutes(1);

    private StartUp() {}

    /**
     * @param work must terminate within a bounded time
     * @throws IllegalStateException on a thread that must not be blocked
     */
    static void await(Mono<Void> work) {
        work.block();
    }

    /**
     * Calls a data source on a new thread, and waits for the result. A router then sees no tenant, as on the library's
     * own threads, although a startup task may have left one on the calling thread.
     *
     * @return empty after the limit, because the call may be waiting for the caller's singleton lock in Spring
     */
    static <T> Optional<T> withoutThreadLocals(Duration limit, Supplier<T> call) {
        try {
            return CompletableFuture.supplyAsync(
                            () -> Optional.of(call.get()),
                            task -> RetryingExecutor.newThread("reactive-lock-startup", task)
                                    .start())
                    .completeOnTimeout(Optional.empty(), limit.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        }
    }

    /**
     * Runner that connects to the backend before the application's own runners start and before it reports ready. On a
     * busy machine, connecting would use up much of the first acquire's wait time.
     */
    record LockWarmUp(ConfigurableListableBeanFactory beans, WarmUp warmUp, Duration timeout)
            implements ApplicationRunner, Ordered {
        private static final Logger LOG = Loggers.getLogger(LockWarmUp.class);

        @Override
        public int getOrder() {
            return Ordered.HIGHEST_PRECEDENCE + 1_000;
        }

        @Override
        public void run(ApplicationArguments arguments) {
            if (warmUp == WarmUp.REQUIRED || (warmUp == WarmUp.ON && LockUse.ofLocks(beans))) {
                await(connected());
            }
        }

        private Mono<Void> connected() {
            Mono<Void> late = Mono.error(
                    () -> StartupException.unreachable("no connection within " + Texts.duration(timeout), null));
            return beans.getBean(LockClient.class)
                    .connect()
                    .timeout(timeout, late)
                    .onErrorMap(e -> e instanceof StartupException
                            ? e
                            : StartupException.unreachable(String.valueOf(e.getMessage()), e))
                    .onErrorResume(e -> warmUp == WarmUp.REQUIRED ? Mono.error(e) : warned(e));
        }

        private static Mono<Void> warned(Throwable error) {
            // No stack trace: the message contains the reason.
            return Mono.fromRunnable(() -> LOG.warn(error.getMessage() + "; the first acquire tries again"));
        }
    }

    /**
     * Creates database initializers before the beans that depend on them. It must not be a configuration class: Spring
     * evaluates the conditions of all importers of such a class at the first of them, before their pools exist.
     */
    record DatabaseInitializationOrder(ClassLoader classes) implements ImportSelector {
        private static final String CONFIGURER =
                "org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer";

        @Override
        public String[] selectImports(AnnotationMetadata importer) {
            return ClassUtils.isPresent(CONFIGURER, classes) ? new String[] {CONFIGURER} : new String[0];
        }
    }
}
