package io.reactivelock.summary;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.reactivelock.summary.TestResult.Outcome;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Surefire's report of one test class.
 *
 * @param file the path from the root of the checkout
 * @param emulated whether the class started the emulator of MongoDB, which then serves its whole JVM
 */
record Report(String file, String type, double seconds, boolean emulated, List<TestResult> tests) {
    /** MongoServer prints this line. */
    private static final String EMULATOR = "Tests use an emulator of MongoDB";

    private static final Set<String> NOT_WALKED = Set.of(".git", "src", "classes", "test-classes", "node_modules");

    static List<Report> below(Path root, Instant since) throws IOException {
        List<Report> reports = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                boolean servers = folder.equals(root.resolve("target"));
                return servers || (!folder.equals(root) && NOT_WALKED.contains(String.valueOf(folder.getFileName())))
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                String path = root.relativize(file).toString().replace('\\', '/');
                if (path.matches(".+?/target/(full/)?surefire-reports/TEST-[^/]+\\.xml")
                        && path.indexOf("/target/") == path.lastIndexOf("/target/") // no project that a test has built
                        && !attributes.lastModifiedTime().toInstant().isBefore(since)) {
                    reports.add(read(file, path));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        reports.sort(Comparator.comparing(Report::file));
        return reports;
    }

    String module() {
        return file.substring(0, file.indexOf("/target/"));
    }

    private static Report read(Path file, String path) throws IOException {
        String name = path.replaceFirst(".*/TEST-(.+)\\.xml", "$1");
        Element suite;
        try {
            suite = DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(file.toFile())
                    .getDocumentElement();
        } catch (SAXException e) { // an interrupted build may leave half a report
            TestResult unknown = new TestResult(name, "*", Outcome.FAILED, "The report is incomplete: " + e);
            return new Report(path, name, 0, false, List.of(unknown));
        } catch (ParserConfigurationException e) {
            throw new IOException("The report " + path + " cannot be read.", e);
        }
        return new Report(
                path,
                suite.getAttribute("name"),
                Double.parseDouble(suite.getAttribute("time")),
                startedEmulator(file.resolveSibling(name + "-output.txt")),
                elements(suite, "testcase").map(Report::result).toList());
    }

    private static boolean startedEmulator(Path log) throws IOException {
        if (!Files.exists(log)) {
            return false;
        }
        try (Stream<String> lines = Files.lines(log, ISO_8859_1)) { // a log may contain any byte
            return lines.anyMatch(line -> line.startsWith(EMULATOR));
        }
    }

    private static TestResult result(Element test) {
        String type = test.getAttribute("classname");
        String name = test.getAttribute("name");
        return Stream.concat(elements(test, "failure"), elements(test, "error"))
                .map(failure ->
                        new TestResult(type, name, Outcome.FAILED, text(failure, failure.getAttribute("message"))))
                .findFirst()
                .or(() -> elements(test, "skipped")
                        .map(skip -> new TestResult(type, name, Outcome.SKIPPED, skipReason(skip)))
                        .findFirst())
                .orElseGet(() -> new TestResult(type, name, Outcome.PASSED, ""));
    }

    /** An aborted test has its reason in a stack trace. */
    private static String skipReason(Element skip) {
        String message = skip.getAttribute("message");
        return (message.isBlank() ? skip.getTextContent().strip() : message)
                .replaceFirst("^\\S+Exception:\\s+", "")
                .lines()
                .findFirst()
                .orElse("no reason given");
    }

    private static String text(Element element, String otherwise) {
        String text = element.getTextContent().strip();
        return text.isEmpty() ? otherwise : text;
    }

    private static Stream<Element> elements(Element parent, String name) {
        NodeList nodes = parent.getElementsByTagName(name);
        return IntStream.range(0, nodes.getLength()).mapToObj(i -> (Element) nodes.item(i));
    }
}
