import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.kubernetes.KubernetesLockBackend;
import java.nio.file.Path;
import java.time.Duration;
import reactor.core.publisher.Mono;

class Main {
    public static void main(String[] arguments) throws Exception {
        LockClient locks = LockClient.create(KubernetesLockBackend.builder()
                .url(System.getenv("KUBERNETES"))
                .namespace(System.getenv("KUBERNETES_NAMESPACE"))
                .caFile(Path.of(System.getenv("KUBERNETES_CA")))
                .tokenFile(Path.of(System.getenv("KUBERNETES_TOKEN")))
                .replyTimeout(Duration.ofMinutes(2))
                .build());
        locks.connect().block(); // a cold JVM can take longer than a request may
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
