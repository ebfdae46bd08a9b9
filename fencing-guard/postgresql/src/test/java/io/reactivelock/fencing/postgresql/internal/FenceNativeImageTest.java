package io.reactivelock.fencing.postgresql.internal;

import io.reactivelock.NativeImageHints;
import java.io.IOException;
import java.net.URISyntaxException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class FenceNativeImageTest {
    @Test
    @DisplayName("a native image keeps the SQL")
    void nativeImageHintsListEverySqlFile() throws IOException, URISyntaxException {
        NativeImageHints.nameAllResources(PostgresSchema.class, "fencing-guard-postgresql");
    }
}
