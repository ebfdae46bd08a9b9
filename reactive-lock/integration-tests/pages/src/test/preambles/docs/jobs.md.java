import io.reactivelock.*;
import io.reactivelock.recipes.*;
import io.reactivelock.spring.*;
import java.time.Duration;
import java.util.Map;
import org.reactivestreams.Publisher;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    Orders orders;
    LockedJob report;

    abstract Publisher<Receipt> bill(FencingToken term);

    abstract Mono<Void> write(FencingToken token);

    abstract Mono<Void> transfer(Map<String, FencingToken> tokens);
}

record Receipt(String operation) {}

interface Orders {
    Mono<Void> report();
}
