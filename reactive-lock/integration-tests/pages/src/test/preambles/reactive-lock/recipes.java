import io.reactivelock.*;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.recipes.*;
import java.time.Duration;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

abstract class Preamble {
    LockClient locks;
    FencingGuard guard;

    abstract Publisher<Receipt> bill(FencingToken term);

    abstract Mono<Void> write(FencingToken token);

    abstract Mono<Report> report();

    abstract Mono<Void> change(FencingToken token);

    abstract Mono<Void> transfer();
}

record Receipt(String operation) {}

record Report(String text) {}
