package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Scheduled;

class MemoryStoreTest {
    static class Report {
        @Scheduled(cron = "0 0 0 29 2 *")
        @Locked(name = "job:report", oncePerPeriod = true)
        public String write() {
            return "written";
        }
    }

    @Test
    void runsAJobOncePerPeriod() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        ChosenStoreAutoConfiguration.class,
                        ReactiveLockAutoConfiguration.class,
                        LockedAutoConfiguration.class))
                .withPropertyValues("reactive-lock.store=memory")
                .withBean(Report.class)
                .run(context -> {
                    assertThat(context.getBean(Report.class).write()).isEqualTo("written");
                    assertThat(context.getBean(Report.class).write()).isNull();
                });
    }
}
