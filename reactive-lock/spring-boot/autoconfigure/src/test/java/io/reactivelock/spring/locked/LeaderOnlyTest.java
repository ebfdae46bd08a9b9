package io.reactivelock.spring.locked;

import static io.reactivelock.spring.locked.LockedContexts.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.recipes.Leader;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("@LeaderOnly")
class LeaderOnlyTest {
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final FaultyLockBackend network = FaultyLockBackend.around(server, time);
    private final List<AnnotationConfigApplicationContext> instances = new ArrayList<>();

    static class Billing {
        final Sinks.One<Long> work = Sinks.one();

        @LeaderOnly("billing")
        public Mono<Long> token() {
            return LockedContexts.token();
        }

        @LeaderOnly("billing")
        public Optional<Long> blockingToken(Runnable meanwhile) {
            meanwhile.run();
            return HeldLock.current().map(lease -> lease.token().value());
        }

        @LeaderOnly("${election:billing}")
        public Mono<Long> work() {
            return work.asMono();
        }
    }

    static class Counting {
        @LeaderOnly("billing")
        public int run() {
            return 1;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({PropertyPlaceholderAutoConfiguration.class, LeaderOnlyAutoConfiguration.class})
    static class Instance {
        @Bean
        LockClient locks(FaultyLockBackend network, VirtualTimeScheduler time) {
            return LockClient.create(network, LockClientOptions.defaults().scheduler(time));
        }
    }

    private AnnotationConfigApplicationContext start(Class<?> bean) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(FaultyLockBackend.class, () -> network);
        context.registerBean(VirtualTimeScheduler.class, () -> time);
        context.register(Instance.class, bean);
        instances.add(context);
        context.refresh();
        time.advanceTimeBy(Duration.ofSeconds(2));
        return context;
    }

    private static Billing billing(AnnotationConfigApplicationContext instance) {
        return instance.getBean(Billing.class);
    }

    @AfterEach
    void close() {
        instances.forEach(AnnotationConfigApplicationContext::close);
    }

    @Test
    @DisplayName("runs on one instance with the token of its term, and on the next instance after that term")
    void runsOnlyOnTheLeader() {
        AnnotationConfigApplicationContext first = start(Billing.class);
        AnnotationConfigApplicationContext second = start(Billing.class);
        Long token = billing(first).token().block(PATIENCE);
        assertThat(token).isPositive();
        assertThat(billing(second).token().block(PATIENCE)).isNull();
        Leader leader = second.getBean(LeaderElection.class)
                .leader(LockRequest.of("billing"))
                .block(PATIENCE);
        assertThat(Objects.requireNonNull(leader).token()).isEqualTo(token);

        first.close();
        time.advanceTimeBy(Duration.ofSeconds(2));
        assertThat(billing(second).token().block(PATIENCE)).isGreaterThan(Objects.requireNonNull(token));
    }

    @Test
    @DisplayName("runs a blocking method under the term's lease, skips it elsewhere, and reports a lost term")
    void runsBlockingWork() {
        Billing leader = billing(start(Billing.class));
        Billing follower = billing(start(Billing.class));

        assertThat(leader.blockingToken(() -> {}))
                .isEqualTo(leader.token().blockOptional(PATIENCE))
                .isPresent();
        assertThat(follower.blockingToken(() -> fail("the follower ran"))).isEmpty();
        assertThatThrownBy(() -> leader.blockingToken(() -> {
                    server.endLease("billing");
                    time.advanceTimeBy(Duration.ofSeconds(1));
                }))
                .isInstanceOf(LeaseLostException.class);
    }

    @Test
    @DisplayName("cancels the work of a lost term, and reports the loss")
    void failsTheWorkWhenTheTermIsLost() {
        AnnotationConfigApplicationContext first = start(Billing.class);
        List<Throwable> ends = new ArrayList<>();
        billing(first).work().subscribe(value -> {}, ends::add);
        server.endLease("billing");
        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(ends).hasSize(1).first().isInstanceOf(LeaseLostException.class);
    }

    @Test
    @DisplayName("fails work that the shutdown cuts off, so that it does not look like a success")
    void failsTheWorkOnShutdown() {
        AnnotationConfigApplicationContext first = start(Billing.class);
        List<Object> ends = new ArrayList<>();
        billing(first).work().subscribe(value -> {}, ends::add, () -> ends.add("the invoices are marked as sent"));
        first.close();
        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(ends).hasSize(1).first().isInstanceOf(LeaseLostException.class);
    }

    @Test
    @DisplayName("G9: leads again after its locks were refused for longer than any delay")
    void leadsAfterRefusals() {
        network.always(LockOperation.ENQUEUE, LockFault.refuse(Kind.PERMANENT));
        AnnotationConfigApplicationContext first = start(Billing.class);
        time.advanceTimeBy(Duration.ofMinutes(5));
        assertThat(billing(first).token().block(PATIENCE)).isNull();
        network.heal();
        time.advanceTimeBy(Duration.ofSeconds(30));
        assertThat(billing(first).token().block(PATIENCE)).isPositive();
    }

    @Test
    @DisplayName("is refused on a method whose result cannot be empty")
    void rejectsAResultThatCannotBeEmpty() {
        assertThatThrownBy(() -> start(Counting.class)).hasStackTraceContaining("@LeaderOnly on");
    }
}
