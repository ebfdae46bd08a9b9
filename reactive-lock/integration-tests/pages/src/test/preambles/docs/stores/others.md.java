import com.azure.storage.blob.*;
import com.azure.storage.common.policy.*;
import io.reactivelock.LockClient;
import io.reactivelock.azureblob.BlobLockBackend;
import io.reactivelock.quorum.*;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;

abstract class Preamble {
    String connectionString;
}
