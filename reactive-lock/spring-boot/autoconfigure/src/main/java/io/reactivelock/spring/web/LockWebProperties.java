package io.reactivelock.spring.web;

import io.reactivelock.shared.internal.Texts;
import io.reactivelock.shared.internal.framework.LockProblem;
import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the HTTP error responses.
 *
 * @param problemDetails Whether to answer lock and guard exceptions with RFC 9457 problem details.
 * @param retryAfter Value of the Retry-After header after a busy lock or a transient failure. Rounded up to whole
 *     seconds.
 */
@ConfigurationProperties("reactive-lock.web")
record LockWebProperties(
        @DefaultValue("true") boolean problemDetails,
        @DefaultValue("1s") Duration retryAfter) {
    LockWebProperties {
        if (retryAfter.isNegative() || retryAfter.isZero()) {
            throw new IllegalArgumentException(
                    "reactive-lock.web.retry-after must be more than 0, but was " + Texts.duration(retryAfter));
        }
    }

    long retryAfterSeconds() {
        return LockProblem.retryAfterSeconds(retryAfter);
    }
}
