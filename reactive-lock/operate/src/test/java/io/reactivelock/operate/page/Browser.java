package io.reactivelock.operate.page;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.ChromeDriver;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A headless Chromium, driven by plain WebDriver requests. */
final class Browser implements AutoCloseable {
    static final String ENTER = "\uE007";
    static final String ESCAPE = "\uE00C";
    static final String DOWN = "\uE015";

    private static final String ELEMENT = "element-6066-11e4-a52e-4f735466cecf";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ChromeDriver driver = ChromeDriver.start();
    private final String session;

    Browser() {
        List<String> flags = new ArrayList<>(List.of(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--remote-debugging-pipe")); // the browser then ends with its driver
        if (System.getProperty("user.name").equals("root")) {
            flags.add("--no-sandbox");
        }
        Map<String, Object> wanted =
                Map.of("goog:chromeOptions", Map.of("args", flags), "goog:loggingPrefs", Map.of("browser", "ALL"));
        JsonNode created = send("POST", "/session", Map.of("capabilities", Map.of("alwaysMatch", wanted)));
        session = "/session/" + created.get("sessionId").asString();
    }

    /** Opens the address in a fresh document, on a light desktop screen, with the pointer in a corner. */
    void open(URI address) {
        leave();
        screen(1280, 900, false);
        colours("light");
        pointer(Map.of("type", "pointerMove", "x", 0, "y", 0));
        post("/url", Map.of("url", address.toString()));
    }

    void leave() {
        post("/url", Map.of("url", "about:blank"));
    }

    void screen(int width, int height, boolean phone) {
        devTools(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", phone));
    }

    void colours(String scheme) {
        devTools(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    JsonNode script(String script, Object... arguments) {
        return post("/execute/sync", Map.of("script", script, "args", arguments));
    }

    /** Returns the visible text of each match. */
    List<String> texts(String selector) {
        String script = "return [...document.querySelectorAll(arguments[0])]"
                + ".filter(each => each.checkVisibility()).map(each => each.innerText)";
        return script(script, selector).valueStream().map(JsonNode::asString).toList();
    }

    String text(String selector) {
        return String.join("\n", texts(selector));
    }

    void awaitText(String selector, String... parts) {
        eventually(() -> assertThat(text(selector)).as(selector).contains(parts));
    }

    void click(String selector) {
        eventually(() -> assertThat(texts(selector)).as(selector).isNotEmpty());
        post("/element/" + find(selector).get(ELEMENT).asString() + "/click", Map.of());
    }

    void pointAt(String selector) {
        pointer(Map.of("type", "pointerMove", "origin", find(selector), "x", 0, "y", 0));
    }

    /** Presses the keys on the element that has the focus. */
    void press(String keys) {
        List<Map<String, String>> actions = new ArrayList<>();
        keys.codePoints().mapToObj(Character::toString).forEach(key -> {
            actions.add(Map.of("type", "keyDown", "value", key));
            actions.add(Map.of("type", "keyUp", "value", key));
        });
        post("/actions", Map.of("actions", List.of(Map.of("type", "key", "id", "keys", "actions", actions))));
    }

    /** Returns the console's warnings and errors since the last call. They include failed requests. */
    List<String> complaints() {
        return post("/se/log", Map.of("type", "browser"))
                .valueStream()
                .filter(entry ->
                        List.of("WARNING", "SEVERE").contains(entry.get("level").asString()))
                .map(entry -> entry.get("message").asString())
                .toList();
    }

    /** Saves a screenshot in {@code target/screenshots}. */
    void screenshot(String name) throws IOException {
        String image = send("GET", session + "/screenshot", null).asString();
        Path folder = Files.createDirectories(Path.of("target", "screenshots"));
        Files.write(folder.resolve(name + ".png"), Base64.getDecoder().decode(image));
    }

    private void devTools(String command, Map<String, ?> parameters) {
        post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
    }

    @Override
    public void close() {
        try (driver) {
            send("DELETE", session, null);
        }
    }

    private void pointer(Map<String, Object> action) {
        post(
                "/actions",
                Map.of("actions", List.of(Map.of("type", "pointer", "id", "mouse", "actions", List.of(action)))));
    }

    private JsonNode find(String selector) {
        return post("/element", Map.of("using", "css selector", "value", selector));
    }

    private JsonNode post(String path, Object body) {
        return send("POST", session + path, body);
    }

    private JsonNode send(String method, String path, Object body) {
        HttpRequest request = HttpRequest.newBuilder(driver.uri().resolve(path))
                .timeout(PATIENCE)
                .method(
                        method,
                        body == null
                                ? BodyPublishers.noBody()
                                : BodyPublishers.ofString(JsonMapper.shared().writeValueAsString(body)))
                .build();
        HttpResponse<String> reply =
                http.sendAsync(request, BodyHandlers.ofString()).join();
        if (reply.statusCode() != 200) {
            throw new IllegalStateException(path + " failed: " + reply.body());
        }
        return JsonMapper.shared().readTree(reply.body()).get("value");
    }
}
