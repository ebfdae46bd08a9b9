package io.reactivelock.spring.internal.orm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import jakarta.persistence.SharedCacheMode;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharedCacheCheckTest {
    @ParameterizedTest
    @CsvSource({
        "UNSPECIFIED, '', false, true",
        "UNSPECIFIED, False, false, false",
        "UNSPECIFIED, false, true, true",
        "NONE, '', true, false",
        "ALL, false, false, true",
        "ENABLE_SELECTIVE, '', false, false",
        "ENABLE_SELECTIVE, '', true, true"
    })
    void rejectsEclipseLinksSharedCache(SharedCacheMode mode, String byDefault, boolean hasCacheable, boolean fails) {
        Map<String, Object> properties = Map.of("eclipselink.cache.shared.default", byDefault);

        Throwable failure =
                catchThrowable(() -> SharedCacheCheck.requireNoEclipseLinkCache(properties, mode, () -> hasCacheable));

        assertThat(failure instanceof IllegalStateException).isEqualTo(fails);
    }
}
