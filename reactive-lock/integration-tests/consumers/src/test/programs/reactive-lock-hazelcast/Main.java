import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.hazelcast.HazelcastLockBackend;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        ClientConfig config = new ClientConfig().setClusterName(System.getenv("HAZELCAST_NAME"));
        config.getNetworkConfig().addAddress(System.getenv("HAZELCAST"));
        HazelcastInstance hazelcast = HazelcastClient.newHazelcastClient(config);
        LockClient locks = LockClient.create(HazelcastLockBackend.create(hazelcast));
        locks.connect().block(); // a cold JVM can take longer than a request may
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
