package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.boot.convert.DurationStyle;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Checks the generated property metadata, which IDEs show. */
@DisplayName("The metadata of the properties")
class PropertyMetadataTest {
    private static final Map<String, JsonNode> PROPERTIES = new TreeMap<>();
    private static final List<String> HINTS = new ArrayList<>();

    @BeforeAll
    static void read() throws IOException {
        try (InputStream metadata =
                ReactiveLockProperties.class.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
            JsonNode root = JsonMapper.shared().readTree(Objects.requireNonNull(metadata));
            root.get("properties")
                    .forEach(property -> PROPERTIES.put(property.get("name").asString(), property));
            root.get("hints").forEach(hint -> HINTS.add(hint.get("name").asString()));
        }
    }

    @Test
    @DisplayName("describes each property in a sentence")
    void describesEachProperty() {
        assertThat(PROPERTIES)
                .containsKeys("reactive-lock.enabled", "reactive-lock.profiles", "reactive-lock.fencing.enforce");
        assertThat(PROPERTIES).allSatisfy((name, property) -> {
            assertThat(property.has("description")).as(name).isTrue();
            assertThat(property.get("description").asString()).as(name).endsWith(".");
        });
    }

    @Test
    @DisplayName("states the library's real defaults")
    void statesTheRealDefaults() {
        LockClientOptions client = LockClientOptions.defaults();
        LockRequest request = LockRequest.of("any");
        FencingGuardOptions guard = FencingGuardOptions.defaults();
        Map<String, Object> real = new LinkedHashMap<>();
        real.put("client.min-back-off", client.minBackOff());
        real.put("client.max-back-off", client.maxBackOff());
        real.put("client.max-waiters", client.maxWaiters());
        real.put("client.local-hand-off-leases", client.localHandOffLeases());
        real.put("client.local-hand-off-time", client.localHandOffTime());
        real.put("client.dispose-timeout", client.disposeTimeout());
        real.put("client.suspend-detection", client.suspendDetection());
        real.put("defaults.lease-time", request.leaseTime());
        real.put("defaults.wait-time", request.waitTime());
        real.put("defaults.renewal", request.renewalInterval().isPresent());
        real.put("fencing.lock-timeout", guard.lockTimeout());
        real.put("fencing.reply-timeout", guard.replyTimeout());
        real.put("fencing.idle-in-transaction-timeout", guard.idleInTransactionTimeout());
        real.put("fencing.silence-limit", guard.silenceLimit());
        real.put("fencing.grants", guard.grants());

        real.forEach(
                (name, value) -> assertThat(documented(name, value)).as(name).isEqualTo(value));
        // a property without a documented default has none in the library either
        assertThat(List.of("defaults.max-hold", "defaults.hold-at-least"))
                .allSatisfy(name ->
                        assertThat(property(name).has("defaultValue")).as(name).isFalse());
        assertThat(request.maxHold()).isEmpty();
        assertThat(request.holdAtLeast()).isEmpty();
    }

    @Test
    @DisplayName("lists every accepted key of a lock request")
    void listsEveryKeyOfALockRequest() {
        String prefix = "reactive-lock.defaults.";
        assertThat(PROPERTIES.keySet().stream()
                        .filter(name -> name.startsWith(prefix))
                        .map(name -> name.substring(prefix.length())))
                .containsExactlyInAnyOrderElementsOf(ProfileRequests.SettingKeys.ALL);
    }

    @Test
    @DisplayName("suggests values for enumerated properties, and only for properties that exist")
    void hasHintsOnlyForExistingProperties() {
        assertThat(HINTS)
                .contains(
                        "reactive-lock.warm-up",
                        "reactive-lock.initialize-schema",
                        "reactive-lock.fencing.initialize-schema");
        assertThat(HINTS)
                .allSatisfy(hint -> assertThat(PROPERTIES).containsKey(hint.replaceAll("\\.(keys|values)$", "")));
    }

    private static Object documented(String name, Object like) {
        JsonNode value = property(name).get("defaultValue");
        if (like instanceof Duration) {
            return DurationStyle.detectAndParse(value.asString());
        }
        return like instanceof Boolean ? (Object) value.asBoolean() : (Object) value.asInt();
    }

    private static JsonNode property(String name) {
        return Objects.requireNonNull(PROPERTIES.get("reactive-lock." + name), name);
    }
}
