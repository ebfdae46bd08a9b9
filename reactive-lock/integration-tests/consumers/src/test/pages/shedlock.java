package shop;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.shedlock.ReactiveLockProvider;
import java.time.Duration;
import java.time.Instant;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Runs a job when it is free, when it is overtaken, and while an old instance has its lock. */
@SpringBootApplication
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
public class Shop {
    // the bean of the page

    public static void main(String[] arguments) {
        try (var context = SpringApplication.run(Shop.class, arguments)) {
            Job job = context.getBean(Job.class);
            JdbcTemplate sql = context.getBean(JdbcTemplate.class);
            job.run("free", () -> {});
            try {
                job.run("overtaken", () -> {
                    Lease lease = ReactiveLockProvider.currentLease();
                    context.getBean(JdbcFencingGuard.class).fenceOff(lease.name(), lease.token().value()).block();
                });
            } catch (RuntimeException e) {
                e.printStackTrace(System.out);
            }
            new JdbcTemplateLockProvider(context.getBean(DataSource.class))
                    .lock(new LockConfiguration(Instant.now(), "report", Duration.ofMinutes(10), Duration.ZERO))
                    .orElseThrow();
            job.run("with an old instance", () -> {});
            System.out.println("Runs: " + sql.queryForList("SELECT run FROM report ORDER BY run", String.class));
        }
    }
}

@Component
class Job {
    private final JdbcTemplate sql;

    Job(JdbcTemplate sql) {
        this.sql = sql;
    }

    @SchedulerLock(name = "report")
    void run(String name, Runnable before) {
        before.run();
        sql.update("INSERT INTO report VALUES (?)", name);
    }
}
