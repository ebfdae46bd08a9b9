package io.reactivelock.spring.internal;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless one of the named properties binds to false, and fails startup for a value that is no boolean. Boot's
 * conditions treat every text except {@code true} as off, so a typo or a trailing space would silently disable locking.
 */
@Retention(RetentionPolicy.RUNTIME)
@Conditional(ConditionalOnEnabled.OnEnabled.class)
public @interface ConditionalOnEnabled {
    String[] value();

    final class OnEnabled extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            String[] names =
                    metadata.getAnnotations().get(ConditionalOnEnabled.class).getStringArray("value");
            for (String name : names) {
                if (!StrippingBindHandler.isOn(context.getEnvironment(), name)) {
                    return ConditionOutcome.noMatch(name + " is false");
                }
            }
            return ConditionOutcome.match();
        }
    }
}
