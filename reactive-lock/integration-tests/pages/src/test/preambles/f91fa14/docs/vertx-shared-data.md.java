import io.reactivelock.*;
import io.reactivelock.redis.*;
import io.reactivelock.vertx.*;
import io.vertx.core.*;
import java.time.Duration;

abstract class Preamble {
    Vertx vertx;
    VertxLockClient locks;
    LockRequest request;
    int order;
    abstract Future<Receipt> charge(int order, FencingToken... token);
    abstract void stop(LeaseLoss.Reason reason);
}

record Receipt() {}
