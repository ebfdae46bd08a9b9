package io.reactivelock.modules;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A native image lacks every proxy that no metadata lists. The tests of each guard check its list. */
@Tag("long")
class NativeImageTest {
    /** The base class of handles, whose {@code HandleType} creates the proxy of each subclass. */
    private static final String HANDLE = "io.reactivelock.fencing.internal.session.Handle";

    @Test
    @DisplayName("each jar that creates a proxy has metadata for native images")
    void eachJarWithAProxyHasMetadata() throws IOException {
        Set<String> creators = PublishedJars.classes().stream()
                .filter(NativeImageTest::createsAProxy)
                .map(type -> type.getName().replace('.', '/') + ".class")
                .collect(Collectors.toSet());
        List<String> withProxies = new ArrayList<>();
        List<String> withMetadata = new ArrayList<>();
        for (Path file : PublishedJars.all()) {
            String artifact = PublishedJars.artifact(file);
            try (JarFile jar = new JarFile(file.toFile())) {
                if (creators.stream().anyMatch(creator -> jar.getEntry(creator) != null)) {
                    withProxies.add(artifact);
                }
                if (jar.getEntry("META-INF/native-image/io.reactivelock/" + artifact + "/proxy-config.json") != null) {
                    withMetadata.add(artifact);
                }
            }
        }

        assertThat(withMetadata).isNotEmpty().containsExactlyElementsOf(withProxies);
    }

    private static boolean createsAProxy(JavaClass type) {
        return !Set.of(HANDLE, HANDLE + "Type").contains(type.getName())
                && (type.isAssignableTo(HANDLE)
                        || type.getMethodCallsFromSelf().stream().anyMatch(NativeImageTest::createsAProxy));
    }

    private static boolean createsAProxy(JavaMethodCall call) {
        JavaClass owner = call.getTargetOwner();
        return owner.isEquivalentTo(Proxy.class)
                ? call.getName().equals("newProxyInstance")
                : owner.getName().equals("org.springframework.aop.framework.ProxyFactory");
    }
}
