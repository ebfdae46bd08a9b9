package io.reactivelock.mutations;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The test method that must fail with a bug. A parameterized method runs with all its arguments.
 *
 * @param module the directory of its module, from the root of the project
 * @param type the binary name of its class
 * @param method the name of the method
 */
record KillingTest(String module, String type, String method) {
    private static final Pattern FORM = Pattern.compile("(\\S+) ([\\w.$]+)#(\\w+)");
    private static final List<String> WITH_CONTRACTS = List.of(
            "reactive-lock/testkit/src/main",
            "reactive-lock/core/src/test",
            "reactive-lock/backends/record/src/test",
            "fencing-guard/r2dbc/src/test",
            "fencing-guard/tests/src/test");

    static KillingTest parse(String text) {
        Matcher matcher = FORM.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalStateException("a test is written \"module package.Class#method\", not \"" + text + '"');
        }
        return new KillingTest(matcher.group(1), matcher.group(2), matcher.group(3));
    }

    /** Returns {@code Class#method}, without the package. */
    String shortName() {
        return shortType() + '#' + method;
    }

    String shortType() {
        return type.substring(type.lastIndexOf('.') + 1);
    }

    /** Returns whether the module has the class, and whether the module or a shared contract has the method. */
    boolean exists(Path root) throws IOException {
        Path tests = root.resolve(module).resolve("src/test");
        String file = type.replaceFirst("\\$.*", "").replace('.', '/') + ".java";
        if (!Files.exists(tests.resolve("java").resolve(file))) {
            return false;
        }
        Pattern declaration = Pattern.compile("void " + method + "\\(");
        for (Path place : Stream.concat(
                        Stream.of(tests), WITH_CONTRACTS.stream().map(root::resolve))
                .toList()) {
            try (Stream<Path> files = Files.walk(place)) {
                for (Path each :
                        files.filter(it -> it.toString().endsWith(".java")).toList()) {
                    if (declaration.matcher(Files.readString(each)).find()) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
