package io.reactivelock.spring.internal.scheduling;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.polling;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockObserver.JobOutcome;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedContexts;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.support.NoOpTaskScheduler;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

@DisplayName("I14: a blocking job in an outage, on a scheduler with one thread")
class RescheduledJobTest {
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    private final FaultyLockBackend store =
            FaultyLockBackend.around(InMemoryLockBackend.create(), Schedulers.parallel());
    private final ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
    private final Sinks.Many<JobOutcome> outcomes = Sinks.many().replay().all();
    private final CompletableFuture<Throwable> handled = new CompletableFuture<>();
    private final LockObserver observer = new LockObserver() {
        @Override
        public void jobEnded(ObservedJob job, JobOutcome outcome) {
            outcomes.tryEmitNext(outcome).orThrow();
        }
    };
    private volatile boolean isEnabled = true;
    private final ApplicationContextRunner application = LockedContexts.withoutLocks()
            .withBean(
                    LockClient.class,
                    () -> LockClient.create(
                            store,
                            LockClientOptions.defaults()
                                    .backOff(Duration.ofMillis(5), Duration.ofMillis(10))
                                    .observer(observer)))
            .withBean("reports", ThreadPoolTaskScheduler.class, () -> scheduler)
            .withBean("taskScheduler", NoOpTaskScheduler.class)
            .withBean(Report.class)
            .withUserConfiguration(Scheduling.class);

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}

    static class Report {
        private final List<String> runs = new CopyOnWriteArrayList<>();

        @Scheduled(cron = "0 0 0 29 2 *", scheduler = "reports")
        @Locked(name = "report", oncePerPeriod = true, leaseTime = "1h")
        public void write() {
            runs.add(TENANT.get() + " on " + Thread.currentThread().getName());
        }

        public List<String> runs() {
            return runs;
        }
    }

    RescheduledJobTest() {
        scheduler.setErrorHandler(handled::complete);
    }

    /** Runs Spring's own task with outer advice, and requires it to free the thread while the store is still down. */
    private void triggerInOutage(BeanFactory beans) {
        ((Advised) beans.getBean(Report.class)).addAdvice(0, (MethodInterceptor) call -> {
            TENANT.set("acme");
            try {
                return isEnabled ? call.proceed() : null;
            } finally {
                TENANT.remove();
            }
        });
        store.always(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));

        assertThat(scheduler.submit(task(beans).getRunnable())).succeedsWithin(PATIENCE);
        store.whenCalled(LockOperation.TRY_ACQUIRE, 3).block(PATIENCE);
        assertThat(scheduler.submit(() -> "another task")).succeedsWithin(PATIENCE);
    }

    private static Task task(BeanFactory beans) {
        return beans.getBean(ScheduledTaskHolder.class)
                .getScheduledTasks()
                .iterator()
                .next()
                .getTask();
    }

    private void assertOutcome(JobOutcome expected) {
        assertThat(outcomes.asFlux().blockFirst(PATIENCE)).isEqualTo(expected);
    }

    @Test
    void runsOnItsSchedulerInsideOuterAdviceAfterTheOutage() {
        application.run(context -> {
            triggerInOutage(context);
            store.heal();

            assertOutcome(JobOutcome.SUCCEEDED);
            assertThat(context.getBean(Report.class).runs()).containsExactly("acme on reports-1");
            assertThat(handled).isNotDone();
        });
    }

    @Test
    void reportsAFinalFailureToSpring() {
        application.run(context -> {
            triggerInOutage(context);
            store.always(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.PERMANENT));

            assertThat(handled).succeedsWithin(PATIENCE).isInstanceOf(LockBackendException.class);
            assertThat(task(context).getLastExecutionOutcome().throwable()).isSameAs(handled.join());
            assertOutcome(JobOutcome.MISSED);
        });
    }

    @Test
    void isMissedIfOuterAdviceSkipsTheRetry() {
        application.run(context -> {
            triggerInOutage(context);
            isEnabled = false;

            assertOutcome(JobOutcome.MISSED);
        });
    }

    @Test
    void isMissedOnceAtShutdown() {
        application.run(this::triggerInOutage);

        assertMissedOnce();
    }

    @Test
    void isMissedOnceIfTheSchedulerDropsItAtShutdown() {
        application.run(context -> {
            triggerInOutage(context);
            ScheduledThreadPoolExecutor executor = scheduler.getScheduledThreadPoolExecutor();
            CompletableFuture<Boolean> occupied = new CompletableFuture<>();
            Future<?> otherTask = executor.submit(() -> {
                occupied.complete(true);
                return new CompletableFuture<>().get();
            });
            assertThat(occupied).succeedsWithin(PATIENCE);
            polling().until(() -> executor.getQueue().size() == 2); // the cron task and the retry

            executor.shutdownNow();
            assertThat(otherTask).failsWithin(PATIENCE);
        });

        assertMissedOnce();
    }

    private void assertMissedOnce() {
        assertOutcome(JobOutcome.MISSED);
        outcomes.tryEmitComplete().orThrow();
        assertThat(outcomes.asFlux().count().block(PATIENCE)).isOne();
    }

    @Test
    void finishesBeforeACallFromAnotherScheduledMethodReturns() {
        store.next(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));
        application.run(context -> {
            Report report = context.getBean(Report.class);
            Runnable caller = () -> report.write();
            new ScheduledMethodRunnable(caller, Runnable.class.getMethod("run")).run();

            assertThat(report.runs())
                    .containsExactly("null on " + Thread.currentThread().getName());
        });
    }
}
