package io.reactivelock.spring.internal;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless the named property binds to false. Boot's conditions compare the raw text, so they disagree with the
 * bound value for {@code yes} or a trailing space.
 */
@Retention(RetentionPolicy.RUNTIME)
@Conditional(ConditionalOnEnabled.OnEnabled.class)
public @interface ConditionalOnEnabled {
    String value();

    final class OnEnabled extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            String name =
                    metadata.getAnnotations().get(ConditionalOnEnabled.class).getString("value");
            boolean isOn = StrippingBindHandler.binder(context.getEnvironment())
                    .bind(name, Boolean.class)
                    .orElse(true);
            return new ConditionOutcome(isOn, name + " is " + isOn);
        }
    }
}
