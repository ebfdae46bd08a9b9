import io.lettuce.core.RedisClient;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.*;
import io.reactivelock.redis.*;
import io.reactivelock.vertx.*;
import io.vertx.core.*;
import java.time.Duration;

abstract class Preamble {
    Vertx vertx;
}

record Receipt() {}
