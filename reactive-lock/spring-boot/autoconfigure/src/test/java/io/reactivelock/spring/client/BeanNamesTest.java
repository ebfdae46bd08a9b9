package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.Locked;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.core.type.MethodMetadata;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;

class BeanNamesTest {
    /** Boot fails startup if the application has a bean of the same name, whatever its type. */
    @Test
    void eachBeanHasThePrefixOfTheLibrary() throws IOException {
        String classes = Locked.class.getProtectionDomain().getCodeSource().getLocation() + "**/*.class";
        List<String> names = new ArrayList<>();
        for (Resource file : new PathMatchingResourcePatternResolver().getResources(classes)) {
            var type = new SimpleMetadataReaderFactory().getMetadataReader(file).getAnnotationMetadata();
            for (MethodMetadata method : type.getAnnotatedMethods(Bean.class.getName())) {
                String[] explicit = method.getAnnotations().get(Bean.class).getStringArray("name");
                names.addAll(explicit.length > 0 ? List.of(explicit) : List.of(method.getMethodName()));
            }
        }

        assertThat(names)
                .contains("reactiveLockClient")
                .allMatch(name -> name.startsWith("reactiveLock") || name.startsWith("io.reactivelock."));
    }
}
