import io.reactivelock.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.integration.LeaseLockRegistry;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.integration.handler.advice.LockRequestHandlerAdvice;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.messaging.Message;

abstract class Preamble {
    LockClient locks;
    LeaseLockRegistry registry;
    R2dbcFencingGuard guard;

    abstract void startWork(FencingToken token);
}
