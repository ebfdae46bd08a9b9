package io.reactivelock.spring.locked;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.locked.LockedContexts.leaseName;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.aop.InvalidLockedException;
import io.reactivelock.spring.locked.elsewhere.CashBook;
import jakarta.annotation.PostConstruct;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.PriorityOrdered;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

@DisplayName("an annotated method without its proxy")
class ProxyCheckerTest {
    /** The lease of each run. */
    private static final BlockingQueue<String> RUNS = new LinkedBlockingQueue<>();

    private static Mono<Void> run() {
        return leaseName().doOnNext(RUNS::add).then();
    }

    static class ScheduledInCircle {
        @Autowired
        @Nullable
        ScheduledInCircle self;

        @Scheduled(fixedDelay = 3_600_000)
        @Locked("job")
        public Mono<Void> work() {
            return run();
        }
    }

    /** Built like the listener annotations of Kafka and RabbitMQ. */
    @Retention(RetentionPolicy.RUNTIME)
    @MessageMapping
    @interface QueueListener {}

    static class MessagesInCircle {
        @Autowired
        @Nullable
        MessagesInCircle self;

        @QueueListener
        @Locked("job")
        public Mono<Void> work(String message) {
            return run();
        }
    }

    static class LeaderInCircle {
        @Autowired
        @Nullable
        LeaderInCircle self;

        @Scheduled(fixedDelay = 3_600_000)
        @LeaderOnly("job")
        public Mono<Void> work() {
            return run();
        }
    }

    static class Advising implements MethodInterceptor {
        @Override
        public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
            return invocation.proceed();
        }

        @Locked("job")
        public Mono<Void> work() {
            return run();
        }
    }

    static class Begins {
        @PostConstruct
        @Locked("job")
        public Mono<Void> work() {
            return run();
        }
    }

    static class EndsByDefinition {
        @Locked("job")
        public Mono<Void> flush() {
            return run();
        }
    }

    /** Final, as Kotlin classes are by default. */
    static final class FinalClass implements Work {
        @Override
        @Locked("job")
        public Mono<Void> work() {
            return run();
        }
    }

    static class FinalLeader {
        @LeaderOnly("job")
        public final Mono<Void> work() {
            return run();
        }
    }

    static class PrivateLeader {
        @LeaderOnly("job")
        private Mono<Void> work() {
            return run();
        }

        @LeaderOnly("job")
        public Mono<Void> visible() {
            return work();
        }
    }

    static class NightlyCashBook extends CashBook {}

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}

    @Configuration(proxyBeanMethods = false)
    static class Early {
        @Bean
        static Begins early() {
            return new Begins();
        }

        @Bean
        static First first(Begins early) {
            return new First();
        }
    }

    /** A post-processor that is created before proxying is set up. */
    static class First implements BeanPostProcessor, PriorityOrdered {
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class EndsLocked {
        @Bean(destroyMethod = "flush")
        EndsByDefinition ends() {
            return new EndsByDefinition();
        }
    }

    private static ApplicationContextRunner application() {
        return withLocks()
                .withConfiguration(AutoConfigurations.of(LeaderOnlyAutoConfiguration.class))
                .withUserConfiguration(Scheduling.class)
                .withAllowCircularReferences(true);
    }

    static Stream<Arguments> unproxied() {
        return Stream.of(
                Arguments.of(ScheduledInCircle.class, "is in a circular reference", "without its lock"),
                Arguments.of(MessagesInCircle.class, "is in a circular reference", "without its lock"),
                Arguments.of(LeaderInCircle.class, "is in a circular reference", "on every instance"),
                Arguments.of(Advising.class, "Spring does not proxy", "without its lock"),
                Arguments.of(Begins.class, "lifecycle callbacks of the bean", "without its lock"),
                Arguments.of(EndsLocked.class, "lifecycle callbacks of the bean 'ends'", "without its lock"),
                Arguments.of(Early.class, "a post-processor needs the bean 'early'", "without its lock"),
                Arguments.of(FinalLeader.class, "a final method", "on every instance"),
                Arguments.of(PrivateLeader.class, "a private or static method", "on every instance"),
                Arguments.of(NightlyCashBook.class, "a subclass in another package", "without its lock"));
    }

    @ParameterizedTest
    @MethodSource("unproxied")
    @DisplayName("fails startup with the cause and a fix")
    void failsStartupWithCauseAndAction(Class<?> configuration, String why, String otherwise) {
        application().withUserConfiguration(configuration).run(context -> {
            InvalidLockedException refusal = refusal(context);
            assertThat(refusal)
                    .hasMessageContainingAll("(\"job\") on ", why, otherwise)
                    .hasMessageEndingWith(refusal.analysis().getAction());
        });
        assertThat(RUNS).isEmpty();
    }

    private static InvalidLockedException refusal(AssertableApplicationContext context) {
        Throwable failure = Objects.requireNonNull(context.getStartupFailure(), "the application started");
        while (!(failure instanceof InvalidLockedException)) {
            failure = Objects.requireNonNull(failure.getCause(), "another failure");
        }
        return (InvalidLockedException) failure;
    }

    static class LazySelf {
        @Autowired
        @Lazy
        @Nullable
        LazySelf self;

        @Scheduled(fixedDelay = 3_600_000)
        @Locked("scheduled")
        public Mono<Void> work() {
            return run();
        }
    }

    /** Is in a circular reference, but its methods are called through the proxy. */
    static class ListenerInCircle {
        @Autowired
        @Nullable
        ListenerInCircle self;

        /** A getter, because the field is null on the proxy itself. */
        public ListenerInCircle injected() {
            return Objects.requireNonNull(self);
        }

        @EventListener
        @Locked("listener")
        public Mono<Void> on(ContextRefreshedEvent event) {
            return run();
        }

        @Locked("called")
        public Mono<Void> work() {
            return run();
        }
    }

    interface Work {
        Mono<Void> work();
    }

    static class Named implements Work {
        private final String name;

        Named(String name) {
            this.name = name;
        }

        public String name() {
            return name;
        }

        @Override
        @Locked("#{#root.target.name()}")
        public Mono<Void> work() {
            return run();
        }
    }

    interface Handler<T> {
        Mono<Void> handle(T value);
    }

    static class Texts implements Handler<String> {
        @Override
        @Locked("text:#{value}")
        public Mono<Void> handle(String value) {
            return run();
        }
    }

    abstract static class Hidden {
        @Locked("inherited")
        public Mono<Void> work() {
            return run();
        }
    }

    /** Gets a bridge method from the compiler for the inherited method. */
    public static class Visible extends Hidden {}

    @Configuration(proxyBeanMethods = false)
    static class Several {
        @Bean
        Handler<String> texts() {
            return new Texts();
        }

        @Bean
        Work declaredAsInterface() {
            return new Named("interface");
        }

        @Bean
        @Scope("prototype")
        Named prototype() {
            return new Named("prototype");
        }

        @Bean
        @Scope(value = "prototype", proxyMode = ScopedProxyMode.INTERFACES)
        Named scoped() {
            return new Named("scoped");
        }

        @Bean
        static Named neededEarly() {
            return new Named("early");
        }

        @Bean
        static BeanPostProcessor audit(Named neededEarly) {
            return new BeanPostProcessor() {};
        }
    }

    @Test
    @DisplayName("is not reported if its callers go through a proxy")
    void acceptsMethodsThatAreCalledThroughAProxy() {
        application()
                .withBean(LazySelf.class)
                .withBean(ListenerInCircle.class)
                .withBean(Visible.class)
                .withUserConfiguration(Several.class)
                .run(context -> {
                    assertThat(List.of(next(), next())).containsExactlyInAnyOrder("scheduled", "listener");
                    context.getBean(ListenerInCircle.class).injected().work().block(PATIENCE);
                    assertThat(next()).isEqualTo("called");
                    for (String bean : List.of("declaredAsInterface", "prototype", "scoped", "neededEarly")) {
                        context.getBean(bean, Work.class).work().block(PATIENCE);
                    }
                    assertThat(List.of(next(), next(), next(), next()))
                            .containsExactly("interface", "prototype", "scoped", "early");
                    handler(context.getBean(Handler.class)).handle("a").block(PATIENCE);
                    context.getBean(Visible.class).work().block(PATIENCE);
                    assertThat(List.of(next(), next())).containsExactly("text:a", "inherited");
                });
    }

    /** Views the handler as a caller does that knows only the interface. */
    @SuppressWarnings("unchecked")
    private static Handler<Object> handler(Handler<?> handler) {
        return (Handler<Object>) handler;
    }

    private static String next() throws InterruptedException {
        return Objects.requireNonNull(RUNS.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS), "no run");
    }

    @Test
    @DisplayName("fails startup in a class that cannot be proxied")
    void rejectsAFinalClassUnlessAnInterfaceIsProxied() {
        application()
                .withBean(FinalClass.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("final class"));
        application()
                .withPropertyValues("spring.aop.proxy-target-class=false")
                .withBean(FinalClass.class)
                .run(context -> {
                    context.getBean(Work.class).work().block(PATIENCE);
                    assertThat(next()).isEqualTo("job");
                });
    }

    /** Tests replace a bean with a mock in this way. */
    @Test
    @DisplayName("is not reported in an object that was registered as a singleton")
    void acceptsARegisteredSingleton() {
        application()
                .withInitializer(context -> context.getBeanFactory().registerSingleton("mock", new PrivateLeader()))
                .run(context -> assertThat(context).hasNotFailed());
    }
}
