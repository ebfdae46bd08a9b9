package io.reactivelock.consumers;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.maven.artifact.versioning.ComparableVersion;

/** Finds conflicts in the output of {@code dependency:tree -Dverbose}. */
final class DependencyTree {
    /** Libraries that work only if all their artifacts have the same version. */
    private static final Set<String> FAMILIES =
            Set.of("io.netty", "io.grpc", "io.projectreactor.netty", "io.vertx", "io.lettuce");

    /** Parts of Netty that have versions of their own. */
    private static final Pattern APART = Pattern.compile("netty-(tcnative|jni-util).*");

    /**
     * Libraries that may be older than requested: the application chooses SLF4J with its logger, and annotations do
     * nothing at run time.
     */
    private static final Set<String> ANY_VERSION = Set.of("org.slf4j:slf4j-api", "org.jetbrains:annotations");

    private static final Pattern COORDINATES =
            Pattern.compile("[ |+\\\\-]*\\(?([\\w.-]+):([\\w.-]+):jar:(?:[\\w-]+:)?([^: ]+):\\w+.*");
    private static final Pattern CONFLICT = Pattern.compile(".*omitted for conflict with ([^)]+)\\)");

    private DependencyTree() {}

    /** Returns one line for each conflict, or none if every library gets the version that it needs. */
    static List<String> conflicts(List<String> tree) {
        List<String> conflicts = new ArrayList<>();
        Map<String, Set<String>> versions = new TreeMap<>();
        for (String line : tree) {
            Matcher node = COORDINATES.matcher(line);
            if (!node.matches()) {
                continue;
            }
            String library = node.group(1) + ":" + node.group(2);
            String wanted = node.group(3);
            Matcher conflict = CONFLICT.matcher(line);
            if (conflict.matches()) {
                if (!ANY_VERSION.contains(library) && isOlder(conflict.group(1), wanted)) {
                    conflicts.add(library + " is " + conflict.group(1) + ", but " + wanted + " is needed");
                }
            } else if (FAMILIES.contains(node.group(1))
                    && !APART.matcher(node.group(2)).matches()) {
                versions.computeIfAbsent(node.group(1), family -> new TreeSet<>())
                        .add(wanted);
            }
        }
        versions.forEach((family, all) -> {
            if (all.size() > 1) {
                conflicts.add(family + " has several versions: " + all);
            }
        });
        return conflicts;
    }

    /** Compares major and minor version only, because a patch release has the same methods. */
    private static boolean isOlder(String version, String wanted) {
        return new ComparableVersion(minor(version)).compareTo(new ComparableVersion(minor(wanted))) < 0;
    }

    private static String minor(String version) {
        return version.replaceFirst("^(\\d+\\.\\d+).*", "$1");
    }
}
