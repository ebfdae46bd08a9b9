package io.reactivelock.spring.internal.redis;

import io.reactivelock.shared.internal.TypedInput;
import io.reactivelock.spring.internal.LockStore;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** The property {@code reactive-lock.redis.url}, which selects the Redis for locks. Empty counts as unset. */
public final class LocksRedisUrl {
    private static final String PROPERTY = "reactive-lock.redis.url";

    private LocksRedisUrl() {}

    /** Matches if the property has a value. */
    public static final class IsSet extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(context, true);
        }
    }

    /** Matches if the property has no value. */
    public static final class IsUnset extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(context, false);
        }
    }

    /** Matches unless this property or {@code reactive-lock.store} puts the locks into Redis. */
    public static final class RedisIsNotChosen extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return LockStore.REDIS.isSelectedIn(context.getEnvironment())
                    ? ConditionOutcome.noMatch("reactive-lock.store is redis")
                    : outcome(context, false);
        }
    }

    private static ConditionOutcome outcome(ConditionContext context, boolean wanted) {
        boolean set = !TypedInput.strip(context.getEnvironment().getProperty(PROPERTY, ""))
                .isEmpty();
        ConditionMessage message =
                ConditionMessage.forCondition("Reactive Lock").because(PROPERTY + (set ? " is set" : " is not set"));
        return new ConditionOutcome(set == wanted, message);
    }
}
