package io.reactivelock.modules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The published jars")
class ModulesTest {
    private static final Path BOM = Path.of("../../packaging/bom/pom.xml");

    @Test
    @DisplayName("name their date and commit in their manifest")
    void nameTheirDateAndCommit() throws IOException {
        for (Path jar : PublishedJars.all()) {
            try (JarFile file = new JarFile(jar.toFile())) {
                Attributes entries = file.getManifest().getMainAttributes();
                assertThat(entries.getValue("Reactive-Lock-Date") + " " + entries.getValue("Reactive-Lock-Commit"))
                        .as("the date and the commit of %s", jar.getFileName())
                        .matches("\\d{4}-\\d{2}-\\d{2} [0-9a-f]{40}");
            }
        }
    }

    @Test
    @DisplayName("have a module name in their manifest, and share no package")
    void haveModuleNamesAndShareNoPackage() throws IOException {
        List<Path> jars = PublishedJars.all();
        assertThat(jars.stream().map(PublishedJars::artifact))
                .as("the artifacts of %s", BOM)
                .containsExactlyInAnyOrderElementsOf(listed());

        for (Path jar : jars) {
            try (JarFile file = new JarFile(jar.toFile())) {
                assertThat(file.getManifest().getMainAttributes().getValue("Automatic-Module-Name"))
                        .as("Automatic-Module-Name of %s", jar.getFileName())
                        .startsWith("io.reactivelock.");
            }
        }
        Map<String, String> owners = new HashMap<>();
        List<String> shared = new ArrayList<>();
        for (Path jar : jars) {
            ModuleDescriptor module = descriptor(jar);
            for (String name : module.packages()) {
                String other = owners.put(name, module.name());
                if (other != null) {
                    shared.add(name + " in " + other + " and " + module.name());
                }
            }
        }
        assertThat(shared).isEmpty();
    }

    private static List<String> listed() throws IOException {
        return Pattern.compile("<dependency>\\s*<groupId>.*</groupId>\\s*<artifactId>(.*)</artifactId>")
                .matcher(Files.readString(BOM))
                .results()
                .map(dependency -> dependency.group(1))
                .toList();
    }

    private static ModuleDescriptor descriptor(Path jar) {
        return ModuleFinder.of(jar).findAll().stream()
                .map(ModuleReference::descriptor)
                .findFirst()
                .orElseThrow();
    }
}
