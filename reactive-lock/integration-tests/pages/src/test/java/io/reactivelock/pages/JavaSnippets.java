package io.reactivelock.pages;

import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Compiles all snippets in memory. The parser decides whether a snippet is a file, a method body or a class body. A
 * body inherits the page's preamble. The snippets of a page share a package, but a file that repeats a public class
 * begins another program, whose files get their own package.
 */
final class JavaSnippets {
    private static final JavaCompiler JAVAC = Objects.requireNonNull(ToolProvider.getSystemJavaCompiler());
    private static final Pattern IMPORT = Pattern.compile("(?m)^import [^;]+;$");
    private static final Pattern PUBLIC_CLASS = Pattern.compile("(?m)^public class (\\w+)");
    private static final List<String> OPTIONS = List.of("-proc:none", "-implicit:none", "--should-stop=ifError=FLOW");

    /** The forms in the order of their trial. Each prefix takes one line. */
    private enum Shape {
        FILE("", ""),
        STATEMENTS("abstract class %s extends Preamble { void shown() throws Exception {", "}}"),
        MEMBERS("abstract class %s extends Preamble {", "}");

        private final String begin;
        private final String end;

        Shape(String begin, String end) {
            this.begin = begin;
            this.end = end;
        }

        String around(Snippet snippet, String program, String imports) {
            String name = packageOf(this == FILE ? program : snippet.page());
            return "package " + name + "; " + imports + begin.formatted("Line" + snippet.line()) + '\n' + snippet.code()
                    + end;
        }
    }

    private JavaSnippets() {}

    /** Returns the errors and warnings, with page and line. */
    static List<String> problems(List<Snippet> snippets) {
        return compile(snippets, "-Xlint:deprecation,removal,unchecked,rawtypes,static,varargs,cast");
    }

    /** Returns errors only: a released snippet may call a deprecated method. */
    static List<String> errors(List<Snippet> snippets) {
        return compile(snippets, "-Xlint:-removal");
    }

    private static List<String> compile(List<Snippet> snippets, String lint) {
        try (StandardJavaFileManager files = JAVAC.getStandardFileManager(null, Locale.ROOT, null)) {
            List<String> problems = new ArrayList<>();
            Map<String, Source> sources = new LinkedHashMap<>();
            Map<String, String> programByPage = new HashMap<>();
            Set<String> publicClasses = new HashSet<>();
            for (Snippet snippet : snippets) {
                Matcher declared = PUBLIC_CLASS.matcher(snippet.code());
                if (declared.find() && !publicClasses.add(snippet.page() + ':' + declared.group(1))) {
                    programByPage.put(snippet.page(), snippet.place());
                }
                String program = programByPage.getOrDefault(snippet.page(), snippet.page());
                String preamble = Pages.preamble(snippet.page(), "java");
                sources.computeIfAbsent(snippet.page(), page -> Source.preamble(page, preamble));
                String imports = IMPORT.matcher(preamble)
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.joining(" ", "", " "));
                List<List<String>> refusals = new ArrayList<>();
                for (Shape shape : Shape.values()) {
                    Source source = new Source(snippet, 1, shape.around(snippet, program, imports));
                    List<String> refusal = parse(files, source);
                    if (refusal.isEmpty()) {
                        sources.put(snippet.place(), source);
                        refusals.clear();
                        break;
                    }
                    refusals.add(refusal);
                }
                Collections.reverse(refusals); // most snippets are no files
                refusals.stream().min(Comparator.comparingInt(List::size)).ifPresent(problems::addAll);
            }
            problems.addAll(analyze(files, sources.values(), lint));
            return problems;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> parse(StandardJavaFileManager files, Source source) throws IOException {
        DiagnosticCollector<JavaFileObject> said = new DiagnosticCollector<>();
        // --release would open the JDK's old signatures for each snippet, which the parser does not need
        task(files, said, List.of(source), "-source", "25", "-Xlint:-options").parse();
        return problems(said);
    }

    private static List<String> analyze(StandardJavaFileManager files, Iterable<Source> sources, String lint)
            throws IOException {
        DiagnosticCollector<JavaFileObject> said = new DiagnosticCollector<>();
        task(files, said, sources, "--release", "25", lint).analyze();
        return problems(said);
    }

    private static JavacTask task(
            StandardJavaFileManager files,
            DiagnosticCollector<JavaFileObject> said,
            Iterable<Source> sources,
            String... more) {
        StringWriter noFile = new StringWriter();
        return (JavacTask) JAVAC.getTask(
                noFile,
                files,
                said,
                Stream.concat(OPTIONS.stream(), Stream.of(more)).toList(),
                null,
                sources);
    }

    private static List<String> problems(DiagnosticCollector<JavaFileObject> said) {
        return said.getDiagnostics().stream()
                .filter(it -> it.getKind() != Diagnostic.Kind.NOTE)
                .flatMap(it -> it.getSource() instanceof Source source
                        ? Stream.of(source.place(it.getLineNumber()) + " " + it.getMessage(Locale.ROOT))
                        : Stream.of(it.getMessage(Locale.ROOT)))
                .toList();
    }

    private static String packageOf(String page) {
        return "pages.of_" + page.replaceAll("\\W", "_");
    }

    /** A source in memory, with the page's line numbers. */
    private static final class Source extends SimpleJavaFileObject {
        private final Snippet snippet;
        private final int before;
        private final String text;

        Source(Snippet snippet, int before, String text) {
            super(URI.create("page:///" + snippet.place().replaceAll("\\W", "_") + ".java"), Kind.SOURCE);
            this.snippet = snippet;
            this.before = before;
            this.text = text;
        }

        static Source preamble(String page, String preamble) {
            String code = preamble.isEmpty() ? "class Preamble {}" : preamble;
            return new Source(
                    new Snippet("preamble of " + page, 1, "java", code), 0, "package " + packageOf(page) + "; " + code);
        }

        String place(long line) {
            return snippet.page() + ':' + (snippet.line() + line - 1 - before);
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }

        /** Accepts a public class of any name. */
        @Override
        public boolean isNameCompatible(String simpleName, Kind kind) {
            return kind == Kind.SOURCE && !simpleName.equals("package-info") && !simpleName.equals("module-info");
        }
    }
}
