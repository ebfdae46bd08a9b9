package io.reactivelock.compatibility;

import io.reactivelock.releases.JavaProgram;
import io.reactivelock.releases.Release;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiMethod;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.AnnotationDefaultAttribute;

/** Lists the changes since a release that break a user's sources or classes, as japicmp finds them. */
final class ApiBreaks {
    private ApiBreaks() {}

    /** Returns one line for each break: the type or member, then the kind of change. */
    static List<String> since(Release release) {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        List<Path> current = JavaProgram.currentClassPath();
        options.setOldClassPath(names(Stream.concat(release.jars().values().stream(), current.stream())));
        options.setNewClassPath(names(current.stream()));
        return new JarArchiveComparator(options)
                .compare(archives(release.jars().values()), archives(CurrentJars.BY_ARTIFACT.values())).stream()
                        .filter(type -> !type.getFullyQualifiedName().contains(".internal."))
                        .filter(type -> type.getChangeStatus() != JApiChangeStatus.NEW)
                        .filter(type -> isReachable(type.getOldClass().orElseThrow()))
                        .flatMap(ApiBreaks::of)
                        .distinct()
                        .sorted()
                        .toList();
    }

    /** The members of a package-private interface count as public, but no program can name them. */
    private static boolean isReachable(CtClass type) {
        try {
            CtClass outer = type.getDeclaringClass();
            return outer == null || (Modifier.isPublic(outer.getModifiers()) && isReachable(outer));
        } catch (NotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Stream<String> of(JApiClass type) {
        String name = type.getFullyQualifiedName().replace("io.reactivelock.", "");
        if (type.getChangeStatus() == JApiChangeStatus.REMOVED) {
            return breaks(name, type);
        }
        return Stream.of(
                        breaks(name, type),
                        breaks(name, type.getSuperclass()),
                        type.getInterfaces().stream().flatMap(it -> breaks(name, it)),
                        type.getFields().stream().flatMap(it -> breaks(name + "#" + it.getName(), it)),
                        type.getConstructors().stream().flatMap(it -> of(name, it)),
                        type.getMethods().stream()
                                .filter(it -> !isNewOptionalAttribute(it))
                                .flatMap(it -> of(name, it)),
                        type.getMethods().stream().flatMap(it -> breaks(signature(name, it), it.getReturnType())))
                .flatMap(lines -> lines);
    }

    /** An attribute of an annotation counts as abstract, but one with a default breaks no use of that annotation. */
    private static boolean isNewOptionalAttribute(JApiMethod method) {
        return method.getChangeStatus() == JApiChangeStatus.NEW
                && method.getNewMethod().orElseThrow().getAttribute(AnnotationDefaultAttribute.tag) != null;
    }

    private static Stream<String> of(String type, JApiBehavior member) {
        if (member.getAccessModifier().getOldModifier().equals(Optional.of(AccessModifier.PACKAGE_PROTECTED))) {
            return Stream.empty(); // no program could call it
        }
        return Stream.<JApiCompatibility>concat(Stream.of(member), member.getParameters().stream())
                .flatMap(part -> breaks(signature(type, member), part));
    }

    private static String signature(String type, JApiBehavior member) {
        return member.getParameters().stream()
                .map(parameter -> parameter.getType().replaceFirst(".*\\.", ""))
                .collect(Collectors.joining(",", type + "#" + member.getName() + "(", ")"));
    }

    private static Stream<String> breaks(String name, JApiCompatibility element) {
        return element.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                // a default for an abstract method breaks neither callers nor implementations
                .filter(change -> change.getType() != JApiCompatibilityChangeType.METHOD_ABSTRACT_NOW_DEFAULT)
                .map(change -> name + " " + change.getType());
    }

    private static List<JApiCmpArchive> archives(Collection<Path> jars) {
        return jars.stream().map(jar -> new JApiCmpArchive(jar.toFile(), "0")).toList();
    }

    private static List<String> names(Stream<Path> paths) {
        return paths.map(Path::toString).toList();
    }
}
