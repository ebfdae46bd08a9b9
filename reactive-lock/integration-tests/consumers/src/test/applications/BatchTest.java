package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.Locked;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.batch.core.BatchStatus;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.JobParametersBuilder;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.item.database.JdbcCursorItemReader;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;

/** A job of Spring Batch loses its lock, and the next holder restarts it as the manual says. */
class BatchTest {
    private static final Site SITE = Site.create();
    private static final AtomicBoolean LOSES = new AtomicBoolean(true);

    @EnableAutoConfiguration
    @Import(Nightly.class)
    static class Application {
        @Bean
        Job job(
                JobRepository repository,
                PlatformTransactionManager transactions,
                DataSource source,
                JdbcTemplate sql) {
            JdbcCursorItemReader<Integer> reader =
                    new JdbcCursorItemReader<>(source, "SELECT generate_series(1, 6)", (row, index) -> row.getInt(1));
            reader.setName("numbers");
            return new JobBuilder("nightly", repository)
                    .start(new StepBuilder("sell", repository)
                            .<Integer, Integer>chunk(2)
                            .transactionManager(transactions)
                            .reader(reader)
                            .writer(chunk -> {
                                chunk.forEach(item -> sql.update(Site.sale("plain", "apple")));
                                if (chunk.getItems().contains(3) && LOSES.getAndSet(false)) {
                                    SITE.overtake(HeldLock.current().orElseThrow())
                                            .block(PATIENCE);
                                }
                            })
                            .build())
                    .build();
        }
    }

    static class Nightly {
        @Autowired
        JobRepository repository;

        @Autowired
        JobOperator operator;

        @Autowired
        Job job;

        @Locked("job:nightly")
        public BatchStatus run() throws Exception {
            repository.findRunningJobExecutions(job.getName()).forEach(operator::recover);
            return operator.start(
                            job,
                            new JobParametersBuilder()
                                    .addString("day", "monday")
                                    .toJobParameters())
                    .getStatus();
        }
    }

    @Test
    void theNextHolderRestartsTheJobAtItsLastCommit() throws Exception {
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.datasource.url=" + SITE.jdbcUrl(),
                        "spring.datasource.username=" + SITE.user(),
                        "spring.datasource.password=" + SITE.password(),
                        "spring.batch.job.enabled=false",
                        "spring.batch.jdbc.initialize-schema=always")
                .run()) {
            Nightly nightly = context.getBean(Nightly.class);
            catchThrowable(nightly::run);
            assertThat(SITE.sold("plain", "apple")).isEqualTo(2);
            assertThat(SITE.number("SELECT count(*) FROM batch_job_execution WHERE status = 'STARTED'"))
                    .isOne();

            assertThat(nightly.run()).isEqualTo(BatchStatus.COMPLETED);

            assertThat(SITE.sold("plain", "apple")).isEqualTo(6);
        }
    }
}
