package io.reactivelock.spring.client;

import io.reactivelock.spring.internal.LockStore;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches if {@code reactive-lock.store} binds to the given store. */
@Retention(RetentionPolicy.RUNTIME)
@Conditional(ConditionalOnStore.OnStore.class)
@interface ConditionalOnStore {
    LockStore value();

    final class OnStore extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            LockStore store =
                    metadata.getAnnotations().get(ConditionalOnStore.class).getEnum("value", LockStore.class);
            boolean matches = store.isSelectedIn(context.getEnvironment());
            return new ConditionOutcome(matches, "reactive-lock.store is " + (matches ? "" : "not ") + store);
        }
    }
}
