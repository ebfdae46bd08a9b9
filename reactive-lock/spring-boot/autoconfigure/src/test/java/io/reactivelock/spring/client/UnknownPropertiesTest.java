package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.grack.nanojson.JsonParserException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UnknownPropertiesTest {
    @Test
    void readsMetadataInAnyLayout() throws JsonParserException {
        String metadata = """
                {"properties":[{"type":"int","name":"reactive-lock.own"},{"name":"other","type":"int"}]}
                """;

        assertThat(UnknownProperties.typesByName(metadata)).isEqualTo(Map.of("reactive-lock.own", "int"));
    }
}
