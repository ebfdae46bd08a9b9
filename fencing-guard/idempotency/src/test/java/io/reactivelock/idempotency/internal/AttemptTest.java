package io.reactivelock.idempotency.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.idempotency.CanonicalBody;
import io.reactivelock.idempotency.IdempotencyOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

class AttemptTest {
    private static final IdempotencyOptions OPTIONS = IdempotencyOptions.defaults();
    private static final Map.Entry<String, String> REPLAYED = entry("Idempotent-Replayed", "true");
    private static final Response CREATED = new Response(201, List.of(entry("Location", "/orders/7")), bytes("paid"));

    /** {@link #CREATED} in format 1. Every later version must read it. */
    private static final String STORED = "http1 a028c9d1aac7efe0d027df9f42418c3085559e5dae5dfcd47f810de6db867fb3 201"
            + " AAhMb2NhdGlvbgAJL29yZGVycy83 4 cGFpZA==";

    /** The same response with the hash of its tenant. */
    private static final String STORED_WITH_TENANT = STORED.replace(
            "cy83 ",
            "cy83ABJJZGVtcG90ZW50LVJlbW92ZWQAUmlkZW1wb3RlbnQtdGVuYW50LTRlYTU1NGE2MThmZTk4N2IyMDIxMWFhYzNjNWRhMGQy"
                    + "ZDYxMjhiYjIyOGMwMmY5ZjRiN2NlMWMwNzkwNzlmMjM= ");

    private final Attempt first = attempt(OPTIONS);
    private final Attempt retry = attempt(OPTIONS);

    @Test
    @DisplayName("R2: ids and results keep format 1")
    void keepsTheStoredFormat() {
        first.begin(List.of());

        assertThat(first.operation()).isEqualTo("6f25e1847994d47fb04b3afc3c61e18906b8872dd5f0815ca99817dc1169c682");
        assertThat(operation(null, "key"))
                .isEqualTo("c4d1a442d5e932d6defa4260d99334e601d77287ffe31b0a41ebcfd145f35eee");
        assertThat(first.answer(CREATED, false)).isEqualTo(STORED_WITH_TENANT);
        assertThat(first.committed(STORED)).usingRecursiveComparison().isEqualTo(CREATED);
        Response replay = retry.committed(STORED);
        assertThat(replay.status()).isEqualTo(201);
        assertThat(replay.headers()).containsExactly(entry("Location", "/orders/7"), REPLAYED);
        assertThat(replay.body()).asString(UTF_8).isEqualTo("paid");
    }

    @ParameterizedTest
    @DisplayName("R2: a replay has every byte of the body and every character of the headers")
    @ValueSource(ints = {0, 1, 256})
    void replaysAnyContent(int size) {
        byte[] body = new byte[size];
        for (int i = 0; i < size; i++) {
            body[i] = (byte) i;
        }
        List<Map.Entry<String, String>> headers =
                List.of(entry("A", "\u00e4 \0\ud83d"), entry("B", ""), entry("a", "2"));
        first.begin(List.of());

        Response replay = retry.committed(first.answer(new Response(200, headers, body), false));

        assertThat(replay.body()).isEqualTo(body);
        assertThat(replay.headers()).hasSize(4).containsSequence(headers);
    }

    @Test
    @DisplayName("R4: a key belongs to one caller")
    void separatesCallers() {
        assertThat(List.of(
                        operation("ab", "c"),
                        operation("a", "bc"),
                        operation(null, "abc"),
                        operation("null", "abc"),
                        operation("?", "abc"),
                        operation("\ud83d", "abc")))
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @DisplayName("R4: without a caller, a request with other credentials gets 422 instead of the response")
    @CsvSource({
        "Authorization, Bearer ",
        "X-Api-Key,''",
        "x-forwarded-user,''",
        "X-Tenant-ID,''",
        "X-Client-Id,''",
        "Cookie, theme=dark; JSESSIONID=",
        "cookie, connect.sid="
    })
    void separatesAnonymousUsersByTheirCredentials(String header, String start) {
        String stored = stored(sentBy(null, "order-1", header, start + "alice"));

        assertProblem(sentBy(null, "order-1", header, start + "bob").replay(stored), 422, "other credentials");
        assertProblem(sentBy(null, "order-1", "Accept", "*/*").replay(stored), 422, "other credentials");
        Response replay = sentBy(null, "order-1", header.toUpperCase(Locale.ROOT), start + "alice")
                .replay(stored);
        assertThat(replay.headers()).containsExactly(entry("Location", "/orders/7"), REPLAYED);
        assertThat(replay.removed()).isEmpty();
    }

    @ParameterizedTest
    @DisplayName("R4: a user of another tenant gets 422, although it has the same name")
    @CsvSource({
        "admin, X-Tenant, %s",
        "admin, X-Organization-Id, %s",
        "admin, Cookie, tenant=%s",
        "admin, Host, %s.shop.example",
        "admin, X-Forwarded-Host, %s.shop.example:443",
        ", Host, %s.shop.example"
    })
    void separatesTenants(@Nullable String caller, String header, String value) {
        String stored = stored(sentBy(caller, "order-1", header, value.formatted("acme")));

        assertProblem(
                sentBy(caller, "order-1", header, value.formatted("globex")).replay(stored), 422, "another tenant");
        Response replay =
                sentBy(caller, "order-1", header, value.formatted("acme")).replay(stored);
        assertThat(replay.status()).isEqualTo(201);
        assertThat(replay.removed()).isEmpty();
    }

    @ParameterizedTest
    @DisplayName("R4: a retry may address another instance")
    @ValueSource(strings = {"ip-10-0-1-%d.ec2.internal", "shop-%d.shop.svc", "shop-%d.shop.prod.svc.cluster.local"})
    void replaysARetryToAnotherInstance(String host) {
        String stored = stored(sentBy("ada", "order-1", "Host", host.formatted(1)));

        assertThat(sentBy("ada", "order-1", "Host", host.formatted(2))
                        .replay(stored)
                        .status())
                .isEqualTo(201);
    }

    @Test
    @DisplayName("R4: another application gets 422, unless both have chosen their consumer")
    void separatesApplications() {
        IdempotencyOptions defaults = IdempotencyOptions.defaults();
        IdempotencyOptions shared = defaults.consumer("orders");
        String stored = stored(servedBy("shop", defaults));

        assertProblem(servedBy("billing", defaults).replay(stored), 422, "another application");
        assertThat(servedBy("shop", defaults).replay(stored).status()).isEqualTo(201);
        assertThat(servedBy("shop", defaults).replay(STORED).status()).isEqualTo(201);
        assertThat(servedBy("green", shared)
                        .replay(stored(servedBy("blue", shared)))
                        .status())
                .isEqualTo(201);
    }

    @Test
    @DisplayName("R4: the users behind Spring Security's anonymous principal are anonymous too")
    void separatesTheUsersOfTheAnonymousPrincipal() {
        String stored = stored(sentBy("anonymousUser", "order-1", "X-Api-Key", "alice"));

        assertProblem(sentBy("anonymousUser", "order-1", "X-Api-Key", "bob").replay(stored), 422, "other credentials");
    }

    @ParameterizedTest
    @DisplayName("R4: a retry may change other headers, and also its credentials if it has a caller or a UUID")
    @CsvSource({
        "ada, order-1, Authorization,''",
        "ada, order-1, X-Tenant-Token,''",
        "ada, order-1, Origin,''",
        "ada, order-1, Host, 10.0.0.",
        "ada, order-1, Host, shop-",
        "ada, order-1, X-Forwarded-Host, shop.example:808",
        "ada, 8e03978e-40d5-43e8-bc93-6894a57f9324, X-Tenant,''",
        ", pay-8e03978e-40d5-43e8-bc93-6894a57f9324, Authorization,''",
        ", 018F3C1E-7B2A-7C4D-9E5F-0A1B2C3D4E5F, Authorization,''",
        ", order-1, Postman-Token,''",
        ", order-1, User-Agent,''",
        ", order-1, X-CSRF-Token,''",
        ", order-1, :authority,''",
        ", order-1, traceparent,''",
        ", order-1, Cookie, SESSION=1; XSRF-TOKEN="
    })
    void replaysARetryWithOtherHeaders(@Nullable String caller, String key, String header, String start) {
        String stored = stored(sentBy(caller, key, header, start + "1"));

        assertThat(sentBy(caller, key, header, start + "2").replay(stored).status())
                .isEqualTo(201);
    }

    @ParameterizedTest
    @DisplayName("R4: a key that is a hash does not count as a random UUID")
    @ValueSource(strings = {"8e03978e40d543e8bc936894a57f9324", "8e03978e-40d5-33e8-bc93-6894a57f9324"})
    void separatesAnonymousUsersWithAHashAsKey(String key) {
        String stored = stored(sentBy(null, key, "X-Api-Key", "alice"));

        assertProblem(sentBy(null, key, "X-Api-Key", "bob").replay(stored), 422, "other credentials");
    }

    @Test
    @DisplayName("R2: a response that was stored without credentials is still replayed to an anonymous request")
    void replaysAResponseWithoutCredentials() {
        assertThat(sentBy(null, "key", "X-Api-Key", "alice").replay(STORED).status())
                .isEqualTo(201);
    }

    @ParameterizedTest
    @DisplayName("R4: a blank caller is refused")
    @ValueSource(strings = {"", " \t"})
    void refusesABlankCaller(String caller) {
        assertThat(catchThrowable(() -> operation(caller, "key"))).hasMessageContaining("must have a name");
    }

    @Test
    @DisplayName("R4: another method, path, query or body gets 422")
    void rejectsAnotherRequest() {
        for (String request : List.of(
                "PATCH /orders?a=1 order",
                "POST /order?a=1 order",
                "POST /orders?a=2 order",
                "POST /orders?a=1 Order",
                "POST /orders?a=1o rder")) {
            List<String> parts = List.of(request.split(" "));
            Attempt other = new Attempt(OPTIONS, "ada", "key", request(parts.get(0), parts.get(1), parts.get(2)));

            assertThat(other.operation()).isEqualTo(first.operation());
            assertProblem(other.committed(STORED), 422, "another method, path, query or body");
        }
    }

    @ParameterizedTest
    @DisplayName("R5: a server error or a temporary rejection rolls back, and the client gets it")
    @ValueSource(ints = {101, 401, 403, 407, 408, 425, 429, 500, 503})
    void rollsBackAServerErrorOrATemporaryRejection(int status) {
        Response response = empty(status);

        assertThat(rolledBack(first, response)).usingRecursiveComparison().isEqualTo(response);
    }

    @ParameterizedTest
    @DisplayName("R5: other statuses are stored")
    @ValueSource(ints = {200, 204, 303, 400, 402, 404, 409, 422, 499})
    void storesOtherStatuses(int status) {
        first.begin(List.of());

        assertThat(retry.committed(first.answer(empty(status), false)).status()).isEqualTo(status);
    }

    @Test
    @DisplayName("R5: an option stores server errors, but no temporary rejection")
    void storesServerErrors() {
        IdempotencyOptions options = OPTIONS.storeServerErrors(true);
        Attempt storing = attempt(options);
        storing.begin(List.of());

        assertThat(retry.committed(storing.answer(empty(502), false)).headers()).containsExactly(REPLAYED);
        assertThat(rolledBack(attempt(options), empty(429)).status()).isEqualTo(429);
    }

    @Test
    @DisplayName("R6: a replay lacks cookies, headers of the connection, and unchanged headers of earlier filters")
    void filtersHeaders() {
        first.begin(List.of(entry("X-Trace", "1"), entry("Cache-Control", "no-store"), entry("Vary", "Origin")));
        List<Map.Entry<String, String>> headers = List.of(
                entry("x-trace", "1"),
                entry("Cache-Control", "private"),
                entry("Vary", "Origin"),
                entry("Vary", "Accept"),
                entry("SET-COOKIE", "session=1"),
                entry("Date", "today"),
                entry("Content-Length", "0"),
                entry("Transfer-Encoding", "chunked"),
                entry("Connection", "close, X-Hop"),
                entry("X-Hop", "1"),
                entry("Idempotent-Replayed", "false"));

        String result = first.answer(new Response(200, headers, new byte[0]), false);

        assertThat(first.committed(result).headers()).isEqualTo(headers);
        assertThat(retry.committed(result).headers())
                .containsExactly(
                        entry("Cache-Control", "private"), entry("Vary", "Origin"), entry("Vary", "Accept"), REPLAYED);
    }

    @Test
    @DisplayName("R7: a large response rolls back with 500 and the rule, and a large request gets 413")
    void limitsSizes() {
        assertProblem(rolledBack(attempt(OPTIONS.maxResponseBody(3)), CREATED), 500, "at most 3 bytes");
        for (int size : List.of(StoredResponse.MAX_HEADERS - 4, 70_000)) {
            Response response = new Response(200, List.of(entry("A", "b".repeat(size))), new byte[0]);
            assertProblem(rolledBack(attempt(OPTIONS), response), 500, "at most 8192 bytes");
        }
        assertProblem(Problem.requestTooLarge(OPTIONS).response(), 413, "at most 1048576 bytes");
    }

    static Stream<String> unreadableResults() {
        return Stream.of(
                "",
                "receipt 7",
                STORED.replace("http1", "http2"),
                STORED.substring(0, STORED.length() - 4),
                STORED.replace(" 201 ", " 20 "),
                STORED.replace(" 201 ", " x "),
                STORED.replace(" 201 AA", " 201 AQ"),
                STORED + " more");
    }

    @ParameterizedTest
    @DisplayName("R10: a damaged or newer result gets 500")
    @MethodSource("unreadableResults")
    void answers500ToAnUnreadableResult(String result) {
        assertProblem(retry.committed(result), 500, "cannot read its response");
    }

    @Test
    @DisplayName("R10: a key without a result gets 503")
    void answers503ToAKeyWithoutAResult() {
        assertProblem(retry.committed(null), 503, "Retry with the same key");
    }

    @Test
    @DisplayName("R3: only a running request gets 409, and a database that may recover gets 503")
    void classifiesFailures() {
        Throwable running = FencingGuardException.stillRunning("secret", new RuntimeException());

        assertProblem(retry.failed(running).orElseThrow(), 409, "still running");
        assertProblem(retry.failed(failure(Kind.TRANSIENT)).orElseThrow(), 503, "not available");
        assertProblem(retry.failed(failure(Kind.PERMANENT)).orElseThrow(), 500, "could not be stored");
        assertProblem(retry.failed(new IllegalStateException("secret")).orElseThrow(), 500, "could not be stored");
    }

    @Test
    @DisplayName("R3: an error of the handler passes through, even if it comes from the handler's own Once")
    void leavesTheHandlersErrors() {
        first.begin(List.of());

        assertThat(first.failed(new IllegalStateException())).isEmpty();
        assertThat(first.failed(FencingGuardException.stillRunning("inner", new RuntimeException())))
                .isEmpty();
        assertProblem(first.failed(Problem.timeLimit(OPTIONS)).orElseThrow(), 503, "within 30s");
    }

    @Test
    @DisplayName("R3: a success without a confirmed commit never reaches the client")
    void hidesAnUncommittedSuccess() {
        first.begin(List.of());
        first.answer(CREATED, false);

        assertProblem(first.failed(failure(Kind.UNKNOWN)).orElseThrow(), 503, "may have taken effect");
        assertProblem(first.failed(failure(Kind.TRANSIENT)).orElseThrow(), 503, "not available");
        assertProblem(first.failed(failure(Kind.PERMANENT)).orElseThrow(), 500, "could not be stored");
    }

    @Test
    @DisplayName(
            "R5: an error response is stored on its own after an aborted transaction, but not after an unknown outcome")
    void storesAnErrorOfAnAbortedTransaction() {
        List<String> stored = new ArrayList<>();
        Intake.Store store = new Intake.Store(id -> Mono.empty(), (id, result) -> result.doOnNext(stored::add));
        first.begin(List.of());
        String result = first.answer(empty(400), false);

        assertThat(first.run(Mono.error(failure(Kind.PERMANENT)), store).block().status())
                .isEqualTo(400);
        assertProblem(first.run(Mono.error(failure(Kind.UNKNOWN)), store).block(), 503, "may have taken effect");
        assertThat(stored).containsExactly(result);
    }

    @ParameterizedTest
    @DisplayName("R5: an error that asks for a retry is not stored, but an accepted request may ask for a poll")
    @ValueSource(ints = {202, 303, 409, 503})
    void storesNoRequestForARetry(int status) {
        Response response = new Response(status, List.of(entry("retry-after", "1")), new byte[0]);

        assertThat(Attempt.commits(OPTIONS.storeServerErrors(true), response)).isEqualTo(status < 400);
    }

    @ParameterizedTest
    @DisplayName("R4: equal JSON is one request, unless the canonical form decides otherwise")
    @CsvSource(delimiter = '|', textBlock = """
            { "b" : [1, {"d":null, "c":"\\u00e4\\/"}], "a":true }  | 201
            {"a":true,"b":[{"c":"\u00e4/","d":null},1]}            | 422
            {"a":true,"b":[1.0,{"c":"\u00e4/","d":null}]}          | 422
            {"a":true,"b":[1,{"c":"\u00e4/ ","d":null}]}           | 422
            {"a":true,"b":[1,{"c":"\u00e4/","d":null}]} 1          | 422
            """)
    void comparesJson(String body, int status) {
        String json = "{\"a\":true,\"b\":[1,{\"c\":\"\u00e4/\",\"d\":null}]}";
        Attempt original = new Attempt(OPTIONS, "ada", "key", request("POST", "/", json));
        original.begin(List.of());
        String result = original.answer(CREATED, false);
        Attempt.Request again = request("POST", "/", body);

        assertThat(new Attempt(OPTIONS, "ada", "key", again).replay(result).status())
                .isEqualTo(status);
        assertThat(new Attempt(OPTIONS.canonicalBody(CanonicalBody.exact()), "ada", "key", again)
                        .replay(result)
                        .status())
                .isEqualTo(422);
    }

    @Test
    @DisplayName("R2: the fingerprint of JSON covers its exact bytes, as earlier releases have stored it")
    void keepsTheFingerprintOfJson() {
        String json = "{\"b\": 1, \"a\": 2}";
        String released = Digests.fingerprint("POST", "/", bytes(json));
        Attempt attempt = new Attempt(OPTIONS, "ada", "key", request("POST", "/", json));

        assertThat(attempt.replay("http1 " + released + " 201  0 ").status()).isEqualTo(201);
        attempt.begin(List.of());
        assertThat(attempt.answer(CREATED, false)).startsWith("http1 " + released + " 201 ");
    }

    @Test
    void escapesTheDetailOfAProblem() {
        assertThat(Problem.unsupportedBody("a\"\\\n\u00e4").response().body())
                .asString(UTF_8)
                .endsWith("\"status\":415,\"detail\":\"a\\u0022\\u005c\\u000a\\u00e4\"}");
    }

    private static void assertProblem(Response response, int status, String detail) {
        assertThat(response.status()).isEqualTo(status);
        assertThat(response.headers()).contains(entry("Content-Type", "application/problem+json"));
        assertThat(response.headers()).anyMatch(header -> header.getValue().contains("rel=\"describedby\""));
        assertThat(response.headers().contains(entry("Retry-After", "1"))).isEqualTo(status == 409 || status == 503);
        assertThat(response.body())
                .asString(UTF_8)
                .matches("\\{\"type\":\"urn:reactive-lock:[a-z-]+\",\"title\":\"[\\w ]+\",\"status\":" + status
                        + ",\"detail\":\"[\\w ,.-]+\"}")
                .contains(detail)
                .doesNotContain("secret");
    }

    private static Response rolledBack(Attempt attempt, Response response) {
        attempt.begin(List.of());
        Throwable rollback = catchThrowable(() -> attempt.answer(response, false));
        assertThat(rollback).isNotNull();
        return attempt.failed(rollback).orElseThrow();
    }

    private static Attempt attempt(IdempotencyOptions options) {
        return new Attempt(options, "ada", "key", request("POST", "/orders?a=1", "order"));
    }

    private static Attempt sentBy(@Nullable String caller, String key, String header, String value) {
        String host = header.equals("Host") ? value : null;
        return new Attempt(OPTIONS, caller, key, order(List.of(entry(header, value)), host, null));
    }

    private static Attempt servedBy(String application, IdempotencyOptions options) {
        return new Attempt(options, "ada", "8e03978e-40d5-43e8-bc93-6894a57f9324", order(List.of(), null, application));
    }

    private static Attempt.Request order(
            List<Map.Entry<String, String>> headers, @Nullable String host, @Nullable String application) {
        return new Attempt.Request("POST", "/orders?a=1", "", headers, () -> bytes("order"), host, application);
    }

    private static String stored(Attempt attempt) {
        attempt.begin(List.of());
        return attempt.answer(CREATED, false);
    }

    private static String operation(@Nullable String caller, String key) {
        return new Attempt(OPTIONS, caller, key, request("POST", "/", "")).operation();
    }

    static Attempt.Request request(String method, String target, String body) {
        return new Attempt.Request(method, target, "application/json", List.of(), () -> bytes(body), null, null);
    }

    private static FencingGuardException failure(Kind kind) {
        return new FencingGuardException(kind, "secret", null);
    }

    private static Response empty(int status) {
        return new Response(status, List.of(), new byte[0]);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
