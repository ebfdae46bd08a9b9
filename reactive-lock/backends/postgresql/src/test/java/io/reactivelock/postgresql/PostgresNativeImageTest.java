package io.reactivelock.postgresql;

import io.reactivelock.NativeImageHints;
import java.io.IOException;
import java.net.URISyntaxException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PostgresNativeImageTest {
    @Test
    @DisplayName("a native image keeps the SQL")
    void hintsListAllResources() throws IOException, URISyntaxException {
        NativeImageHints.nameAllResources(PostgresLockBackend.class, "reactive-lock-postgresql");
    }
}
