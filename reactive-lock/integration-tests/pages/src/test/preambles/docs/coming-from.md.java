import io.reactivelock.*;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.integration.LeaseLockRegistry;
import io.reactivelock.shedlock.ReactiveLockProvider;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    LockClient oldLocks;
    Lock oldLock;
    R2dbcFencingGuard guard;
    LeaseLockRegistry registry;

    abstract Mono<Void> pay();

    abstract void ship();

    abstract Mono<Long> saveReport(io.r2dbc.spi.Connection connection);
}
