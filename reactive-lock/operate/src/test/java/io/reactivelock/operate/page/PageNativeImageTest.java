package io.reactivelock.operate.page;

import io.reactivelock.NativeImageHints;
import java.io.IOException;
import java.net.URISyntaxException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PageNativeImageTest {
    @Test
    @DisplayName("a native image keeps each file of the page")
    void hintsListAllResources() throws IOException, URISyntaxException {
        NativeImageHints.nameAllResources(LockPage.class, "reactive-lock-operate");
    }
}
