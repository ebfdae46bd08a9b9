package io.reactivelock.fencing.r2dbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that a module's native-image hints list its proxies. A native image lacks every proxy that is not listed. */
public final class ProxyHints {
    private ProxyHints() {}

    public static void assertNamed(String artifactId, List<Object> proxies) throws IOException {
        String path = "/META-INF/native-image/io.reactivelock/" + artifactId + "/proxy-config.json";
        try (InputStream file = Objects.requireNonNull(ProxyHints.class.getResourceAsStream(path), path)) {
            String hints = new String(file.readAllBytes(), UTF_8);
            for (Object proxy : proxies) {
                assertThat(Proxy.isProxyClass(proxy.getClass())).isTrue();
                assertThat(hints)
                        .contains(Stream.of(proxy.getClass().getInterfaces())
                                .map(Class::getName)
                                .collect(Collectors.joining("\", \"", "[\"", "\"]")));
            }
        }
    }
}
