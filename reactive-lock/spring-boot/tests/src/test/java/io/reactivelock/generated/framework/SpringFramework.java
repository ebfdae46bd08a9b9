package io.reactivelock.generated.framework;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.reactivelock.ChangesJvm;
import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.framework.Application;
import io.reactivelock.conformance.framework.FrameworkContract;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.actuate.endpoint.HealthDescriptor;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Runs the framework scenarios on Spring Boot applications in this JVM. */
@Tag("nightly")
@ChangesJvm("captures the log")
abstract class SpringFramework extends FrameworkContract {
    /** The configuration with the pool and the locked bean. */
    abstract Class<?> configuration();

    abstract Mono<?> read(BeanFactory beans);

    abstract Mono<?> sell(BeanFactory beans);

    abstract Mono<?> trigger(BeanFactory beans);

    @EnableAutoConfiguration(exclude = R2dbcAutoConfiguration.class)
    @EnableScheduling
    @EnableTransactionManagement
    static class Boot {
        /** Redis itself accepts every lease time. */
        @Bean
        LockBackend store(@Value("${reactive-lock.redis.url}") String url) {
            return new DelegatingLockBackend(RedisLockBackend.create(url)) {
                @Override
                public LeaseTimes leaseTimes() {
                    return new LeaseTimes(Duration.ofMillis(1), Duration.ofDays(1), Duration.ofMillis(1));
                }
            };
        }
    }

    @Override
    protected List<String> scheduleOptOuts() {
        return List.of("shop.cron=-");
    }

    @Override
    protected Application launch(Map<String, String> properties) {
        return new Instance(properties);
    }

    private final class Instance extends AppenderBase<ILoggingEvent> implements Application {
        private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        private final StringWriter log = new StringWriter();
        private @Nullable ConfigurableApplicationContext application;

        Instance(Map<String, String> properties) {
            start();
            root.addAppender(this);
            try {
                application = new SpringApplicationBuilder(Boot.class, configuration())
                        .web(WebApplicationType.NONE)
                        .bannerMode(Banner.Mode.OFF)
                        // application.yml and schema.sql belong to the example
                        .properties("spring.config.name=none", "spring.sql.init.mode=never")
                        .properties(Map.<String, Object>copyOf(properties))
                        .initializers((GenericApplicationContext beans) -> {
                            if (properties.containsKey("shop.sell-at-startup")) {
                                ApplicationRunner sale = arguments ->
                                        SpringFramework.this.sell(beans).block(Patience.LIMIT);
                                beans.registerBean(ApplicationRunner.class, () -> sale);
                            }
                        })
                        .run();
            } catch (RuntimeException e) {
                e.printStackTrace(new PrintWriter(log));
            }
        }

        @Override
        public boolean isRunning() {
            return application != null;
        }

        @Override
        public CompletableFuture<?> read() {
            return call(SpringFramework.this::read);
        }

        @Override
        public CompletableFuture<?> sell() {
            return call(SpringFramework.this::sell);
        }

        @Override
        public CompletableFuture<?> trigger() {
            return call(SpringFramework.this::trigger);
        }

        private CompletableFuture<?> call(Function<BeanFactory, Mono<?>> method) {
            return method.apply(beans())
                    .subscribeOn(Schedulers.boundedElastic())
                    .toFuture();
        }

        @Override
        public boolean isHealthy() {
            return isUp();
        }

        @Override
        public boolean isReady() {
            return isUp("readiness");
        }

        private boolean isUp(String... group) {
            HealthDescriptor health = beans().getBean(HealthEndpoint.class).healthForPath(group);
            return Status.UP.equals(Objects.requireNonNull(health).getStatus());
        }

        private BeanFactory beans() {
            return Objects.requireNonNull(application);
        }

        @Override
        public String log() {
            return log.toString();
        }

        @Override
        protected void append(ILoggingEvent entry) {
            if (entry.getLevel().isGreaterOrEqual(Level.WARN)) {
                log.write(entry.getFormattedMessage() + "\n" + ThrowableProxyUtil.asString(entry.getThrowableProxy()));
            }
        }

        @Override
        public void close() {
            root.detachAppender(this);
            if (application != null) {
                application.close();
            }
        }
    }
}
