import io.reactivelock.LockClient;
import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.spring.LeaderOnly;
import java.nio.file.Path;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

abstract class Preamble {
    Orders orders;
}

interface Orders {
    Mono<Void> bill();
}
