package io.reactivelock.pages;

import java.util.List;
import java.util.regex.Pattern;

/** Translates Gradle's dependencies to Maven's form for {@link XmlSnippets}. */
final class GradleSnippets {
    private static final Pattern DEPENDENCY = Pattern.compile(
            "(?:implementation|testImplementation)\\((?:(platform)\\()?\"([^:\"]+):([^:\"]+):?([^:\"]*)\"\\)+");

    private GradleSnippets() {}

    static List<Snippet> inXml(List<Snippet> scripts) {
        return scripts.stream()
                .map(it -> new Snippet(it.page(), it.line(), "xml", inXml(it.code())))
                .toList();
    }

    private static String inXml(String script) {
        return DEPENDENCY
                .matcher(script)
                .replaceAll(it -> "<dependency><groupId>" + it.group(2) + "</groupId><artifactId>" + it.group(3)
                        + "</artifactId>" + (it.group(4).isEmpty() ? "" : "<version>" + it.group(4) + "</version>")
                        + (it.group(1) == null ? "" : "<scope>import</scope>") + "</dependency>");
    }
}
