import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.page.LockPage;
import io.reactivelock.operate.page.LockPageServer;
import io.reactivelock.redis.RedisLockBackend;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.List;

class Main {
    public static void main(String[] arguments) throws Exception {
        RedisLockBackend backend = RedisLockBackend.create(System.getenv("REDIS"));
        LockClient locks = LockClient.create(backend);
        locks.connect().block(); // a cold JVM can take longer than a request may
        LockOperations operations = LockOperations.create(backend);
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", 0);
        try (LockPageServer server = LockPageServer.start(LockPage.create(operations, "Redis"), address, List.of());
                InputStream page = server.uri().toURL().openStream()) {
            System.out.println("the page has " + page.readAllBytes().length + " bytes");
        }
        String done = locks.withLock(LockRequest.of("item:42"), lease -> operations.inspect(lease.name()))
                .map(lock -> "held " + lock.name())
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
