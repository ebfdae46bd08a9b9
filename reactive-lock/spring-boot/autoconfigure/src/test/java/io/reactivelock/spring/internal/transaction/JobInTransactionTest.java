package io.reactivelock.spring.internal.transaction;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.spring.Locked;
import java.time.LocalDate;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

@DisplayName("I16: a job does not join its caller's transaction, which could roll back a recorded run")
class JobInTransactionTest {
    private static final LocalDate DAY = LocalDate.of(2027, 1, 1);

    static class Billing {
        @Locked(name = "joining", period = "#{#day}", attempts = 3)
        @Transactional
        public String joining(LocalDate day) {
            return "billed";
        }

        @Locked("joining")
        @Transactional
        public void settle(Runnable work) {
            work.run();
        }

        @Locked(name = "separate", period = "#{#day}", attempts = 3)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public String separate(LocalDate day) {
            return "billed";
        }

        @Locked(name = "reactive", period = "#{#day}", attempts = 3)
        public Mono<String> reactive(LocalDate day) {
            return Mono.just("billed");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    static class Transactions {
        @Bean
        PlatformTransactionManager transactionManager() {
            return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }
    }

    private final ApplicationContextRunner runner =
            withLocks().withUserConfiguration(Transactions.class, Billing.class);

    @Test
    void rejectsABlockingJobUnlessItHasItsOwnTransaction() {
        runner.run(context -> {
            Billing billing = context.getBean(Billing.class);
            TransactionTemplate caller = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));

            assertThatThrownBy(() -> caller.execute(_ -> billing.joining(DAY)))
                    .hasMessageContaining("'joining' was called in a transaction");
            assertThat(billing.joining(DAY)).isEqualTo("billed");
            assertThat(caller.<String>execute(_ -> billing.separate(DAY))).isEqualTo("billed");
        });
    }

    @Test
    void rejectsAJobUnderItsOwnLock() {
        runner.run(context -> {
            Billing billing = context.getBean(Billing.class);

            assertThatThrownBy(() -> billing.settle(() -> billing.joining(DAY)))
                    .hasMessageContaining("'joining' was called under its own lock");
            assertThat(billing.joining(DAY)).isEqualTo("billed");
        });
    }

    @Test
    void rejectsAReactiveJob() {
        runner.run(context -> {
            TransactionalOperator caller =
                    TransactionalOperator.create(new LockedInTransactionTest.NoStoreTransactions());
            LockedJob job = LockedJob.create(context.getBean(LockClient.class), LockRequest.of("plain"), "pod");

            for (Mono<String> call : List.of(
                    context.getBean(Billing.class).reactive(DAY), job.<String>oncePer(DAY, _ -> Mono.just("billed")))) {
                assertThatThrownBy(() -> caller.transactional(call).block(PATIENCE))
                        .hasMessageContaining("was called in a transaction");
                assertThat(call.block(PATIENCE)).isEqualTo("billed");
            }
        });
    }
}
