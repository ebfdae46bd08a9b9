import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.memory.MemoryLockBackend;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockClient locks = LockClient.create(new MemoryLockBackend());
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
