package io.reactivelock.fencing.dynamodb;

import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import software.amazon.awssdk.core.SdkPlugin;
import software.amazon.awssdk.core.SdkServiceClientConfiguration;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.retries.DefaultRetryStrategy;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;

/**
 * Replaces the SDK's retries for one request with retries that cannot apply it twice. DynamoDB does not recognise the
 * repeat of an update, so only an attempt that was rejected or never sent is repeated. (A12)
 */
final class SingleEffect implements SdkPlugin {
    /** The SDK's default for DynamoDB. */
    private static final int ATTEMPTS = 9;

    private final RetryStrategy strategy = DefaultRetryStrategy.standardStrategyBuilder()
            .useClientDefaults(false)
            .maxAttempts(ATTEMPTS)
            .retryOnException(SingleEffect::hadNoEffect)
            .treatAsThrottling(SingleEffect::isThrottling)
            .throttlingBackoffStrategy(BackoffStrategy.exponentialDelay(Duration.ofMillis(25), Duration.ofSeconds(2)))
            .backoffStrategy(BackoffStrategy.exponentialDelay(Duration.ofMillis(25), Duration.ofSeconds(2)))
            .build();

    @Override
    public void configureClient(SdkServiceClientConfiguration.Builder client) {
        client.overrideConfiguration(client.overrideConfiguration().toBuilder()
                .retryStrategy(strategy)
                .build());
    }

    private static boolean hadNoEffect(Throwable failure) {
        return isThrottling(failure)
                || (failure instanceof SdkServiceException answer && answer.isClockSkewException())
                || Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .anyMatch(cause -> cause instanceof ConnectException || cause instanceof UnknownHostException);
    }

    private static boolean isThrottling(Throwable failure) {
        return failure instanceof SdkServiceException answer && answer.isThrottlingException();
    }
}
