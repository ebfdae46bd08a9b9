package io.reactivelock.chaos;

import tools.jackson.databind.json.JsonMapper;

/**
 * The parent's order to a worker to begin a span.
 *
 * @param span the number of the span
 * @param file the path of the worker's history
 */
record Order(int span, String file) {
    private static final JsonMapper JSON = JsonMapper.builder().build();

    String text() {
        return JSON.writeValueAsString(this);
    }

    static Order read(String text) {
        return JSON.readValue(text, Order.class);
    }
}
