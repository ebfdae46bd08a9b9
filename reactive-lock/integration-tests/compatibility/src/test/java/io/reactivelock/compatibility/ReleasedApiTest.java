package io.reactivelock.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import javassist.bytecode.AccessFlag;
import javassist.bytecode.ClassFile;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares the jars of the checkout with the jars of each release. The newest release has passed these tests, so it has
 * the API of the earlier releases, which only the nightly run builds.
 */
class ReleasedApiTest {
    @Nested
    class NewestRelease extends Comparison {
        @Override
        Stream<Release> releases() {
            return Stream.of(Release.newest());
        }
    }

    @Nested
    @Tag("nightly")
    class EarlierReleases extends Comparison {
        @Override
        Stream<Release> releases() {
            return Release.since(Release.A3DCCAF).filter(release -> release != Release.newest());
        }
    }

    /** Also the control: the comparison finds real breaks. */
    @Test
    void firstApiHasOnlyTheKnownBreaks() throws IOException {
        List<String> known = Files.readAllLines(Path.of("src/test/resources/breaks-since-f91fa14.txt"));
        known.removeIf(line -> line.isBlank() || line.startsWith("#"));

        assertThat(ApiBreaks.since(Release.F91FA14)).isNotEmpty().containsExactlyInAnyOrderElementsOf(known);
    }

    @Test
    void firstArtifactsStay() throws IOException {
        assertArtifactsStay(Release.F91FA14);
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Comparison {
        abstract Stream<Release> releases();

        @ParameterizedTest
        @MethodSource("releases")
        void publicApiStays(Release release) {
            assertThat(ApiBreaks.since(release)).isEmpty();
        }

        @ParameterizedTest
        @MethodSource("releases")
        void artifactsKeepTheirContents(Release release) throws IOException {
            assertArtifactsStay(release);
            for (Map.Entry<String, Path> released : release.jars().entrySet()) {
                assertThat(CurrentJars.BY_ARTIFACT).containsKey(released.getKey());
                assertThat(contents(CurrentJars.BY_ARTIFACT.get(released.getKey())))
                        .as(released.getKey())
                        .containsAll(contents(released.getValue()));
            }
        }

        @ParameterizedTest
        @MethodSource("releases")
        void springPropertiesStay(Release release) throws IOException {
            assertThat(springProperties(release.jars()))
                    .contains("reactive-lock.defaults.lease-time")
                    .isSubsetOf(springProperties(CurrentJars.BY_ARTIFACT));
        }
    }

    private static void assertArtifactsStay(Release release) throws IOException {
        String bom = Files.readString(Release.checkout().resolve("reactive-lock/packaging/bom/pom.xml"));

        assertThat(bom).contains("<artifactId>reactive-lock-bom</artifactId>");
        assertThat(release.jars().keySet())
                // a relocation, which reactive-lock/integration-tests/consumers resolves
                .map(artifact -> artifact.equals("vertx-adapter-mutiny") ? "reactive-lock-mutiny" : artifact)
                .isSubsetOf(CurrentJars.BY_ARTIFACT.keySet())
                .allMatch(artifact -> bom.contains("<artifactId>" + artifact + "</artifactId>"), "is in the BOM");
    }

    /** Returns the parts of a jar that users name: its module, its public types, and SQL files for migrations. */
    private static List<String> contents(Path file) throws IOException {
        try (JarFile jar = new JarFile(file.toFile())) {
            List<String> contents = new ArrayList<>();
            contents.add("module " + jar.getManifest().getMainAttributes().getValue("Automatic-Module-Name"));
            for (JarEntry entry : Collections.list(jar.entries())) {
                if (entry.getName().endsWith(".sql") || isPublicType(jar, entry)) {
                    contents.add(entry.getName());
                }
            }
            return contents;
        }
    }

    private static boolean isPublicType(JarFile jar, JarEntry entry) throws IOException {
        return entry.getName().matches("[^$]*\\.class")
                && !entry.getName().contains("/internal/")
                && AccessFlag.isPublic(new ClassFile(new DataInputStream(jar.getInputStream(entry))).getAccessFlags());
    }

    private static List<String> springProperties(Map<String, Path> jars) throws IOException {
        try (JarFile jar =
                new JarFile(jars.get("reactive-lock-spring-boot-autoconfigure").toFile())) {
            return JsonMapper.shared()
                    .readTree(jar.getInputStream(jar.getEntry("META-INF/spring-configuration-metadata.json")))
                    .path("properties")
                    .valueStream()
                    .map(property -> property.path("name").asString())
                    .toList();
        }
    }
}
