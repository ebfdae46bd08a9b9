package io.reactivelock.operate.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;

@DisplayName("The page's document, look-ups and searches")
class LookupsTest extends PageScene {
    @Test
    @DisplayName("keep the host's texts out of the markup, and forbid frames and foreign scripts")
    void keepsTheHostsTextsOutOfTheMarkup() {
        page = LockPage.create(operations(), "</script><img>{{script}}");
        PageReply reply = await(get(READER.csrf("X-CSRF", "\"<b>"), null, Map.of("Accept", "text/html")));

        assertThat(reply.body())
                .contains("\\u003c\\/script\\u003e\\u003cimg\\u003e{{script}}", "X-CSRF", "\\\"\\u003cb\\u003e")
                .doesNotContain("innerHTML");
        assertThat(reply.headers().get("Content-Security-Policy"))
                .contains("default-src 'none'", "script-src 'sha256-", "frame-ancestors 'none'")
                .doesNotContain("unsafe");
    }

    @Test
    @DisplayName("return any name unchanged")
    void returnsAnyNameUnchanged() {
        String name = "a\"\\<&=+% \u202E\u2028\uD83D\uDD12";
        hold(name);
        assertThat(json(read(READER, "lock", name)).at("/lock/name").asString()).isEqualTo(name);
    }

    @Test
    @DisplayName("tell a free lock from a failure of the store, and a missing fence from a silent guard")
    void neverReportsAFailureAsAFreeLock() {
        assertThat(read(READER, "lock", "a").body()).isEqualTo("{\"fence\":{\"state\":\"unguarded\"}}");
        hold("a");
        assertThat(withFence(Mono.empty()).at("/fence/state").asString()).isEqualTo("none");
        JsonNode silent = withFence(Mono.never());
        assertThat(silent.at("/fence/state").asString()).isEqualTo("unknown");
        assertThat(silent.at("/lock/holds")).hasSize(1);

        store.before = Mono.never();
        for (String view : List.of("lock", "rows", "find")) {
            assertThat(read(READER, view, "a").status()).isEqualTo(502);
        }
    }

    @Test
    @DisplayName("end a search at 50 rows, and tell a full result from a complete one")
    void endsASearchAtItsRowLimit() {
        IntStream.range(0, 1000).forEach(i -> hold("order:" + i));

        JsonNode full = json(read(READER, "find", "order:"));
        assertThat(full.get("rows")).hasSize(Lookups.MAX_ROWS);
        assertThat(full.get("complete").asBoolean()).isFalse();
        assertThat(full.has("cursor")).isFalse();
        assertThat(store.steps).hasValue(1);

        JsonNode complete = json(read(READER, "find", "order:99"));
        assertThat(complete.get("rows")).hasSize(11);
        assertThat(complete.get("complete").asBoolean()).isTrue();
    }

    @Test
    @DisplayName("return a cursor after half a second, and continue there")
    void continuesASlowSearchFromItsCursor() {
        IntStream.range(1000, 1500)
                .forEach(i -> backend.release("a" + i, hold("a" + i).holder()).block());
        hold("az");
        store.before = Mono.delay(Duration.ofMillis(100), time);

        JsonNode first = json(read(READER, "find", "a"));
        assertThat(first.get("rows")).isEmpty();
        assertThat(first.get("complete").asBoolean()).isFalse();

        String query = "view=find&name=a&cursor=" + first.get("cursor").asString();
        assertThat(each(json(await(get(READER, query, JSON))).get("rows"), "name"))
                .containsExactly("az");
        assertThat(store.passes).hasValue(1);
    }

    @Test
    @DisplayName("limit concurrent searches, and stop a cancelled one")
    void limitsConcurrentSearchesAndStopsCancelledOnes() {
        IntStream.range(1000, 1500)
                .forEach(i -> backend.release("a" + i, hold("a" + i).holder()).block());
        List<Disposable> searches = IntStream.range(0, 4)
                .mapToObj(i -> get(READER, "view=find&name=a", JSON).subscribe())
                .toList();
        assertThat(read(READER, "find", "a").status()).isEqualTo(503);

        searches.forEach(Disposable::dispose);
        seconds(5);
        assertThat(store.steps).hasValue(4);
        assertThat(read(READER, "find", "a").status()).isEqualTo(200);
    }

    @Test
    @DisplayName("find no masked name, and give out no cursor that could contain one")
    void revealsNoMaskedName() {
        IntStream.range(0, 3000).forEach(i -> hold("a:secret" + i));
        hold("a:open");
        store.before = Mono.delay(Duration.ofMillis(300), time);
        PageViewer some = READER.masked(name -> name.contains("secret"));

        PageReply found = read(some, "find", "a:");
        assertThat(each(json(found).get("rows"), "name")).containsExactly("a:open");
        assertThat(found.body()).doesNotContain("secret").contains("\"complete\":false");
        assertThat(read(some, "find", "b").body())
                .isEqualTo(read(some, "find", "a:s").body());
        assertThat(json(read(some, "rows", "a:secret1")).get("rows")).isEmpty();
        assertThat(read(some, "lock", "a:secret1").status()).isEqualTo(403);
        assertThat(read(READER.masked(), "find", "a").status()).isEqualTo(403);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "view=lock",
                "view=lock&name=",
                "view=lock&name=%0A",
                "view=lock&name=%zz",
                "view=other&name=a",
                "view=rows&name=a%0A%00",
                "view=find&name=a&kind=other"
            })
    @DisplayName("answer bad input with status 400")
    void answersBadInputWith400(String query) {
        assertThat(await(get(READER, query, JSON)).status()).isEqualTo(400);
    }

    private JsonNode withFence(Mono<FencingToken> fence) {
        FencingGuard guard = new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.error(new AssertionError("a look-up advances no fence"));
            }

            @Override
            public Mono<FencingToken> highestToken(String resource) {
                return fence;
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
        page = LockPage.create(operations().guard(guard), "memory");
        return json(read(READER, "lock", "a"));
    }
}
