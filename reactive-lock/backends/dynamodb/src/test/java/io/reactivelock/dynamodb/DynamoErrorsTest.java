package io.reactivelock.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockBackendException.Kind;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;

class DynamoErrorsTest {
    @ParameterizedTest
    @CsvSource({
        "ReplicatedWriteConflictException, UNKNOWN",
        "ThrottlingException, UNKNOWN",
        "ValidationException, PERMANENT"
    })
    @DisplayName(
            "A7: throttling and a conflict between Regions can be retried, and may follow an attempt with an effect")
    void classifiesThrottlingAndConflictsAsUnknown(String code, Kind kind) {
        Throwable error = DynamoDbException.builder()
                .statusCode(400)
                .awsErrorDetails(AwsErrorDetails.builder()
                        .errorCode(code)
                        .sdkHttpResponse(
                                SdkHttpResponse.builder().statusCode(400).build())
                        .build())
                .build();
        assertThat(DynamoErrors.of("job", error).kind()).isEqualTo(kind);
    }
}
