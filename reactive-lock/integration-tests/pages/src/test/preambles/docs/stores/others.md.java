import com.azure.storage.blob.*;
import com.azure.storage.common.policy.*;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.azureblob.BlobLockBackend;
import io.reactivelock.quorum.*;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.sqlserver.SqlServerLockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;

abstract class Preamble {
    String connectionString;
    ConnectionFactory pool;
    StatefulRedisConnection<String, String> connection;
}
