import io.reactivelock.*;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.integration.LeaseLockRegistry;
import io.reactivelock.shedlock.ReactiveLockProvider;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;

abstract class Preamble {
    LockClient locks;
    LockClient oldLocks;

    abstract void ship();
}
