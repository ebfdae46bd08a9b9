package io.reactivelock.spring.internal;

import java.util.List;
import org.springframework.http.HttpHeaders;

/** The methods of {@link HttpHeaders} whose signatures differ between Spring 6 and 7. */
public final class Headers {
    private Headers() {}

    public static List<String> values(HttpHeaders headers, String name) {
        return headers.headerSet().stream()
                .filter(header -> header.getKey().equalsIgnoreCase(name))
                .flatMap(header -> header.getValue().stream())
                .toList();
    }

    public static void remove(HttpHeaders headers, String name) {
        headers.headerSet().removeIf(header -> header.getKey().equalsIgnoreCase(name));
    }
}
