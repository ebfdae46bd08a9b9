package io.reactivelock.pages;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jetbrains.kotlin.cli.jvm.K2JVMCompiler;

/** Compiles each Kotlin snippet as a file that starts with the page's preamble. */
final class KotlinSnippets {
    private static final Pattern MESSAGE = Pattern.compile("(?:^|: )(?:exception|error|warning): ");

    private KotlinSnippets() {}

    static List<String> problems(List<Snippet> snippets, Path folder) throws IOException {
        Path sources = Files.createDirectory(folder.resolve("sources"));
        for (int i = 0; i < snippets.size(); i++) {
            Snippet snippet = snippets.get(i);
            // a complete file needs no preamble
            String preamble = snippet.code().startsWith("import ") ? "" : Pages.preamble(snippet.page(), "kt");
            String page = "package snippet" + i + '\n' + preamble + snippet.code();
            Files.writeString(sources.resolve(snippet.place().replaceAll("\\W", "_") + ".kt"), page);
        }
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        try (PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8)) {
            new K2JVMCompiler()
                    .exec(
                            out,
                            "-no-stdlib",
                            "-no-reflect",
                            "-jvm-target",
                            "25",
                            "-classpath",
                            classPath(),
                            "-d",
                            folder.resolve("classes").toString(),
                            sources.toString());
        }
        return said.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(it -> MESSAGE.matcher(it).find())
                .toList();
    }

    /** Omits the missing folder of main classes, because the compiler would warn of it. */
    private static String classPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(it -> Files.exists(Path.of(it)))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
