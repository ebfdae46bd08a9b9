package io.reactivelock.mysql;

import io.reactivelock.NativeImageHints;
import java.io.IOException;
import java.net.URISyntaxException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MySqlNativeImageTest {
    @Test
    @DisplayName("a native image keeps the SQL")
    void hintsListAllResources() throws IOException, URISyntaxException {
        NativeImageHints.nameAllResources(MySqlLockBackend.class, "reactive-lock-mysql");
    }
}
