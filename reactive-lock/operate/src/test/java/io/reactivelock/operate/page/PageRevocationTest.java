package io.reactivelock.operate.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;

@DisplayName("A revocation from the page")
class PageRevocationTest extends PageScene {
    private final FencingToken grant = hold("job");
    private final String body = revocation("job", grant);

    @Test
    @DisplayName("O6: is answered at once when it waits for the lease, and is noted with the operator")
    void repliesAtOnceWhileItWaitsForTheLease() {
        PageReply reply = await(post(OPERATOR, body, JSON));

        assertThat(time.now(TimeUnit.SECONDS)).isZero();
        assertThat(reply.status()).isEqualTo(202);
        assertThat(each(json(reply).get("steps"), "kind")).containsExactly("unfenced", "taken_over", "waiting");
        JsonNode overview = overview(READER, 1);
        assertThat(overview.at("/rows/0/holds/0/revoked").asBoolean()).isTrue();
        assertThat(overview.at("/events/0/actor").asString()).isEqualTo("m.keller");
    }

    private String with(String field, String value) {
        return body.replace("{", "{\"" + field + "\":\"" + value + "\",");
    }

    private List<String> steps(String request) {
        return each(json(await(post(OPERATOR, request, JSON))).get("steps"), "kind");
    }

    /** Gives the page a guard that has a fence for each resource, and returns the resources that it fences off. */
    private List<String> guarded() {
        List<String> fencedOff = new ArrayList<>();
        FencingGuard guard = new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.error(new AssertionError("an operator advances no fence"));
            }

            @Override
            public Mono<FencingToken> highestToken(String resource) {
                return Mono.just(grant);
            }

            @Override
            public Mono<Boolean> fenceOff(String resource, long token) {
                return Mono.fromSupplier(() -> fencedOff.add(resource));
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
        page = LockPage.create(operations().guard(guard), "memory");
        return fencedOff;
    }

    @ParameterizedTest
    @CsvSource({
        "true, now, released",
        "true, lease, waiting",
        "false, lease, waiting",
        "false, now, released",
    })
    @DisplayName("O6: has the choices of the command")
    void offersTheChoicesOfTheCommand(boolean fenced, String release, String third) {
        if (fenced) {
            guarded();
        }

        assertThat(steps(with("release", release))).element(2).isEqualTo(third);
    }

    @Test
    @DisplayName("O6: waits for the lease by default, even behind a fence")
    void waitsByDefault() {
        guarded();

        assertThat(steps(body)).containsExactly("fenced", "taken_over", "waiting");
    }

    @Test
    @DisplayName("fences off the named resources, which need a guard and must not be masked")
    void fencesOffTheNamedResources() {
        String request = with("resources", "a\\nb");
        assertRefused(post(OPERATOR, request, JSON), 400);
        List<String> fencedOff = guarded();
        assertRefused(post(OPERATOR.masked("b"::equals), request, JSON), 403);
        assertRefused(post(OPERATOR, with("release", "soon"), JSON), 400);

        assertThat(steps(request)).containsExactly("fenced", "fenced", "taken_over", "waiting");
        assertThat(fencedOff).containsExactly("a", "b");
    }

    @Test
    @DisplayName("keeps one wait for each grant, and no wait blocks another revocation")
    void keepsOneWaitPerGrant() {
        for (int i = 0; i < 100; i++) {
            assertThat(steps(body)).endsWith("waiting");
            assertThat(steps(revocation("job" + i, hold("job" + i)))).endsWith("waiting");
        }
        AtomicInteger requests = new AtomicInteger();
        store.before = Mono.fromRunnable(requests::incrementAndGet);

        time.advanceTimeBy(LEASE_TIME.multipliedBy(2));

        // Each of the 101 waits ends with a release and a check.
        assertThat(requests.get()).isBetween(101, 2 * 101);
    }

    @Test
    @DisplayName("goes on if the browser leaves")
    void continuesIfTheBrowserLeaves() {
        store.before = Mono.delay(Duration.ofSeconds(1), time);
        post(OPERATOR, body, JSON).subscribe().dispose();
        assertThat(backend.heldBy("job")).hasValue(grant.holder());
        seconds(3);
        assertThat(backend.heldBy("job")).isPresent().get().isNotEqualTo(grant.holder());
    }

    @Test
    @DisplayName("is answered as running if the store is slow")
    void repliesAsRunningIfTheStoreIsSlow() {
        store.before = Mono.delay(Duration.ofSeconds(9), time);
        PageReply reply = await(post(OPERATOR, body, JSON));
        assertThat(reply.status()).isEqualTo(202);
        assertThat(each(json(reply).get("steps"), "kind")).containsExactly("unfenced", "taken_over");
    }

    @Test
    @DisplayName("reports a failure of the store")
    void reportsAFailureOfTheStore() {
        store.before = Mono.error(new IllegalStateException("out of reach"));
        PageReply reply = await(post(OPERATOR, body, JSON));
        assertThat(reply.status()).isEqualTo(502);
        assertThat(json(reply).get("error").asString()).isEqualTo("out of reach");
    }

    @Test
    @DisplayName("O3: leaves a later holder alone")
    void leavesALaterHolderAlone() {
        backend.release("job", grant.holder()).block();
        FencingToken later = hold("job");
        PageReply reply = await(post(OPERATOR, body, JSON));
        assertThat(reply.status()).isEqualTo(200);
        assertThat(each(json(reply).get("steps"), "kind")).containsExactly("ended", "checked");
        assertThat(backend.heldBy("job")).hasValue(later.holder());
    }

    @Test
    @DisplayName("is refused for a read-only viewer, a masked name, a form and another method")
    void refusesARequestWithoutRightsOrInAnotherForm() {
        assertRefused(post(READER, body, JSON), 403);
        assertRefused(post(OPERATOR.masked(), body, JSON), 403);
        assertRefused(post(OPERATOR.masked("job"::equals), body, JSON), 403);
        assertRefused(post(OPERATOR, body, Map.of("Content-Type", "text/plain;application/json")), 415);
        assertRefused(page.respond(new PageRequest("PUT", null, JSON::get, body), OPERATOR), 405);
    }

    @ParameterizedTest
    @CsvSource({
        "Sec-Fetch-Site, cross-site, 403",
        "Sec-Fetch-Site, same-site, 403",
        "Sec-Fetch-Site, same-origin, 202",
        "Origin, https://other.example, 403",
        "Origin, https://not-locks.example, 403",
        "Origin, null, 403",
        "Origin, https://locks.example, 202"
    })
    @DisplayName("must come from the page's own origin")
    void refusesAForeignOrigin(String header, String value, int status) {
        Map<String, String> headers =
                Map.of("Content-Type", "application/json", "Host", "locks.example", header, value);
        assertThat(await(post(OPERATOR, body, headers)).status()).isEqualTo(status);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "[]", "{", "{\"a\":1}", "{\"a\":\"\\u12\"}", "{\"a\":\"\\x\"}", "{\"a\":\"b\",}", "{}x"})
    @DisplayName("needs a JSON object of strings")
    void needsAJsonObjectOfStrings(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> PageJson.parse(text));
        assertRefused(post(OPERATOR, text, JSON), 400);
    }

    @Test
    @DisplayName("reads escapes, and needs a reason, a valid token and distinct keys")
    void needsAReasonAValidTokenAndDistinctKeys() {
        assertThat(PageJson.parse(" { \"a\" : \"\\u00e4\\\"\\\\\\/\\n\" ,\n\"b\":\"\" } "))
                .isEqualTo(Map.of("a", "ä\"\\/\n", "b", ""));
        assertRefused(post(OPERATOR, body.replace("the job hangs", " "), JSON), 400);
        assertRefused(post(OPERATOR, body.replace("reason", "other"), JSON), 400);
        assertRefused(post(OPERATOR, body.replace(Long.toString(grant.value()), "1e3"), JSON), 400);
        assertRefused(post(OPERATOR, body.replace("{", "{\"name\":\"job\","), JSON), 400);
        assertRefused(post(READER.revokingAs("a\nb"), body, JSON), 400);
        assertThatIllegalArgumentException().isThrownBy(() -> READER.csrf("a: b", "c"));
    }

    private void assertRefused(Mono<PageReply> request, int status) {
        assertThat(await(request).status()).isEqualTo(status);
        assertThat(backend.heldBy("job")).hasValue(grant.holder());
    }
}
