package io.reactivelock.modules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/** Reads the poms, and checks which dependencies users get. */
class PomsTest {
    private static final Set<String> NOT_WALKED = Set.of("target", "src", ".git", "results");

    private static final Set<String> R2DBC = Set.of("r2dbc-spi", "r2dbc-pool", "r2dbc-postgresql");
    private static final Set<String> DRIVERS =
            Set.of("r2dbc-spi", "r2dbc-pool", "r2dbc-postgresql", "postgresql", "vertx-pg-client", "lettuce-core");

    /** The libraries that an artifact must not bring to its users. */
    private static final Map<String, Set<String>> NOT_BROUGHT = Map.of(
            "fencing-guard-core",
            DRIVERS,
            "fencing-guard-postgresql",
            DRIVERS,
            "fencing-guard-protocol",
            DRIVERS,
            "fencing-guard-jdbc",
            DRIVERS,
            "vertx-adapter",
            DRIVERS,
            "vertx-adapter-pg-guard",
            R2DBC);

    private static Map<String, Module> modules;

    /**
     * @param folder from the root of the project
     * @param artifact its artifact id
     * @param packaging jar, or pom
     * @param needs its dependencies in all scopes
     * @param brings the dependencies that its users inherit
     * @param manages the artifacts in its dependency management
     */
    record Module(
            String folder,
            String artifact,
            String packaging,
            Set<String> needs,
            Set<String> brings,
            Set<String> manages) {
        Module(String folder, String artifact, Set<String> needs, Set<String> brings) {
            this(folder, artifact, "jar", needs, brings, Set.of());
        }

        Module(String folder, String artifact, Set<String> needs) {
            this(folder, artifact, needs, needs);
        }

        boolean isPublished() {
            return !folder.startsWith("benchmarks")
                    && !folder.startsWith("reactive-lock/integration-tests")
                    && !folder.matches(".*/tests(/.*)?")
                    && !folder.endsWith("/example")
                    && !folder.endsWith("/command");
        }
    }

    @BeforeAll
    static void read() throws IOException, ParserConfigurationException, SAXException {
        Path root = Path.of("../../..").toRealPath();
        modules = new TreeMap<>();
        for (Path pom : poms(root)) {
            Module module = parse(root, pom);
            modules.put(module.artifact(), module);
        }
    }

    @Test
    void findsTheModulesAndTheirDependencies() {
        assertThat(modules)
                .containsKeys("reactive-lock-core", "reactive-lock-redis", "fencing-guard", "benchmarks-chaos")
                .containsKeys(NOT_BROUGHT.keySet().toArray(new String[0]))
                .hasSizeGreaterThan(12);
        assertThat(module("reactive-lock-redis").needs()).contains("reactive-lock-core", "lettuce-core");
    }

    @Test
    void publishedModulesBringNoUnpublishedModuleOrUnwantedDriver() {
        assertThat(broken(modules)).isEmpty();
    }

    @Test
    void guardsBringTheirOwnDriver() {
        assertThat(brought(modules, "fencing-guard"))
                .contains("fencing-guard-core", "reactive-lock-core", "r2dbc-spi", "r2dbc-postgresql")
                .doesNotContain("r2dbc-pool");
        assertThat(brought(modules, "vertx-adapter-pg-guard")).contains("vertx-pg-client");
    }

    @Test
    void testkitBringsNoServer() {
        assertThat(module("reactive-lock-testkit").needs())
                .contains("reactive-lock-core")
                .doesNotContain(
                        "reactive-lock-test-servers",
                        "lettuce-core",
                        "embedded-redis",
                        "embedded-postgres",
                        "testcontainers");
        assertThat(module("reactive-lock-test-servers").needs())
                .contains("lettuce-core", "embedded-redis", "embedded-postgres", "testcontainers")
                .doesNotContain("reactive-lock-core");
    }

    @Test
    void bomAndTestsListExactlyThePublishedArtifacts() {
        Set<String> published = modules.values().stream()
                .filter(module -> module.isPublished() && module.packaging().equals("jar"))
                .map(Module::artifact)
                .collect(Collectors.toSet());

        assertThat(module("reactive-lock-bom").manages()).isEqualTo(published);
        assertThat(module("integration-tests-published").needs()).isEqualTo(published);
    }

    @Test
    void findsAnUnpublishedModuleAndAnUnwantedDriver() { // the control
        Module chaos = new Module("benchmarks/chaos", "chaos", Set.of());
        Module one = new Module("reactive-lock/backends/one", "one", Set.of("chaos"));
        Module sql = new Module("fencing-guard/sql", "sql", Set.of("r2dbc-spi", "r2dbc-pool"), Set.of("r2dbc-spi"));
        Module guard = new Module("fencing-guard/core", "fencing-guard-core", Set.of("sql"));

        assertThat(broken(Map.of("chaos", chaos, "one", one, "sql", sql, guard.artifact(), guard)))
                .containsExactlyInAnyOrder(
                        "one is published and needs chaos, which is not",
                        "fencing-guard-core brings r2dbc-spi to its users");
    }

    private static Module module(String artifact) {
        return Objects.requireNonNull(modules.get(artifact), artifact);
    }

    private static List<String> broken(Map<String, Module> all) {
        List<String> broken = new ArrayList<>();
        for (Module module : all.values()) {
            for (String unwanted : NOT_BROUGHT.getOrDefault(module.artifact(), Set.of())) {
                if (brought(all, module.artifact()).contains(unwanted)) {
                    broken.add(module.artifact() + " brings " + unwanted + " to its users");
                }
            }
            for (String need : module.needs()) {
                Module needed = all.get(need);
                if (needed == null) {
                    continue;
                }
                if (module.isPublished() && !needed.isPublished()) {
                    broken.add(module.artifact() + " is published and needs " + need + ", which is not");
                }
            }
        }
        return broken;
    }

    /** Returns the dependencies that an artifact's users inherit, also through other modules. */
    private static Set<String> brought(Map<String, Module> all, String artifact) {
        Set<String> brought = new HashSet<>();
        List<String> open = new ArrayList<>(List.of(artifact));
        while (!open.isEmpty()) {
            Module module = all.get(open.remove(open.size() - 1));
            if (module != null) {
                module.brings().stream().filter(brought::add).forEach(open::add);
            }
        }
        return brought;
    }

    private static List<Path> poms(Path top) throws IOException {
        List<Path> poms = new ArrayList<>();
        List<Path> folders = new ArrayList<>(List.of(top));
        while (!folders.isEmpty()) {
            Path folder = folders.remove(folders.size() - 1);
            if (Files.exists(folder.resolve("pom.xml"))) {
                poms.add(folder.resolve("pom.xml"));
            }
            try (Stream<Path> list = Files.list(folder)) {
                list.filter(Files::isDirectory)
                        .filter(it -> !NOT_WALKED.contains(String.valueOf(it.getFileName())))
                        .forEach(folders::add);
            }
        }
        return poms;
    }

    private static Module parse(Path root, Path pom) throws IOException, ParserConfigurationException, SAXException {
        Element project = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(pom.toFile())
                .getDocumentElement();
        Set<String> needs = new HashSet<>();
        Set<String> brings = new HashSet<>();
        for (Element dependency : dependencies(project)) {
            needs.add(text(dependency, "artifactId"));
            if (!has(dependency, "scope", "test") && !has(dependency, "optional", "true")) {
                brings.add(text(dependency, "artifactId"));
            }
        }
        Set<String> manages = new HashSet<>();
        for (Element management : children(project, "dependencyManagement")) {
            dependencies(management).forEach(it -> manages.add(text(it, "artifactId")));
        }
        String folder = root.relativize(Objects.requireNonNull(pom.getParent())).toString();
        String packaging = children(project, "packaging").isEmpty() ? "jar" : text(project, "packaging");
        return new Module(folder, text(project, "artifactId"), packaging, needs, brings, manages);
    }

    private static List<Element> dependencies(Element parent) {
        return children(parent, "dependencies").stream()
                .flatMap(it -> children(it, "dependency").stream())
                .toList();
    }

    private static boolean has(Element parent, String name, String value) {
        return children(parent, name).stream()
                .anyMatch(it -> it.getTextContent().strip().equals(value));
    }

    private static String text(Element parent, String name) {
        return children(parent, name).get(0).getTextContent().strip();
    }

    private static List<Element> children(Element parent, String name) {
        List<Element> found = new ArrayList<>();
        NodeList all = parent.getChildNodes();
        for (int i = 0; i < all.getLength(); i++) {
            if (all.item(i) instanceof Element element && element.getTagName().equals(name)) {
                found.add(element);
            }
        }
        return found;
    }
}
