package io.reactivelock.azureblob;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpPipelineNextPolicy;
import com.azure.core.http.HttpPipelinePosition;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.HttpPipelinePolicy;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * Frees a test from the speed of the machine. Azure's longest lease is a minute, and a slow test outlasts that. A lease
 * of {@link #TIME}, or of twice that time, therefore goes to the server as an infinite one. Other leases expire as usual.
 * A reply may take as long as {@link #PATIENCE}.
 */
final class LastingLeases implements HttpPipelinePolicy {
    static final Duration TIME = Duration.ofSeconds(30);

    /** The emulator answers all concurrent tests on one thread, so a busy machine can hold a reply back for minutes. */
    static final Duration PATIENCE = Duration.ofMinutes(8);

    private static final List<String> LASTING =
            List.of(Long.toString(TIME.toSeconds()), Long.toString(2 * TIME.toSeconds()));
    private static final HttpHeaderName DURATION = HttpHeaderName.fromString("x-ms-lease-duration");

    @Override
    public Mono<HttpResponse> process(HttpPipelineCallContext call, HttpPipelineNextPolicy next) {
        HttpHeaders headers = call.getHttpRequest().getHeaders();
        String value = headers.getValue(DURATION);
        if (LASTING.stream().anyMatch(time -> time.equals(value))) {
            headers.set(DURATION, "-1");
        }
        call.setData("azure-response-timeout", PATIENCE);
        return next.process();
    }

    /** The SDK signs the header afterwards. */
    @Override
    public HttpPipelinePosition getPipelinePosition() {
        return HttpPipelinePosition.PER_CALL;
    }
}
