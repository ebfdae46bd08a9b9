package io.reactivelock.quarkus.internal;

import io.quarkus.cache.Cache;
import io.quarkus.cache.CacheInvalidate;
import io.quarkus.cache.CacheInvalidateAll;
import io.quarkus.cache.CacheManager;
import io.quarkus.cache.CacheResult;
import io.reactivelock.shared.internal.bytecode.CacheInventory;
import io.reactivelock.shared.internal.bytecode.CacheInventory.Operation;
import io.reactivelock.shared.internal.bytecode.DatabaseTypes;
import io.reactivelock.shared.internal.bytecode.LoaderInspector;
import jakarta.enterprise.inject.Vetoed;
import jakarta.enterprise.inject.build.compatible.spi.AnnotationBuilder;
import jakarta.enterprise.inject.build.compatible.spi.BeanInfo;
import jakarta.enterprise.inject.build.compatible.spi.ClassConfig;
import jakarta.enterprise.lang.model.types.Type;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Installs {@link HolderCacheInterceptor} during the build, and gives the beans to a {@link CacheInventory}. */
final class CachedMethods {
    private static final String ORIGINAL = "io.quarkus.cache.runtime.CacheResultInterceptor";

    private final List<Bean> beans = new ArrayList<>();
    private final List<Class<?>> annotated = new ArrayList<>();
    private boolean hasOriginal;
    private boolean usesCachesDirectly;

    /** @param classes the bean's class, or its types if Quarkus generates or produces it */
    private record Bean(List<Class<?>> classes, List<Class<?>> injected, boolean isComponent) {}

    void install(ClassConfig type) {
        if (type.info().name().equals(ORIGINAL)) {
            type.addAnnotation(Vetoed.class);
        } else if (type.info().name().equals(getClass().getPackageName() + ".HolderCacheInterceptor")) {
            type.addAnnotation(AnnotationBuilder.of(CacheResult.class)
                    .member("cacheName", "")
                    .build());
        }
    }

    /** Quarkus also intercepts the static methods of a class that is no bean, such as an entity. */
    void addStaticMethods(String type) {
        load(type).ifPresent(annotated::add);
    }

    void add(BeanInfo bean) {
        String owner = bean.isSynthetic() ? "" : bean.declaringClass().name();
        hasOriginal |= owner.equals(ORIGINAL);
        Optional<Class<?>> own = bean.isClassBean() ? load(owner) : Optional.empty();
        List<Class<?>> injected = bean.injectionPoints().stream()
                .flatMap(point -> classesOf(point.type()))
                .toList();
        boolean isComponent = own.isPresent() && !owner.matches("io\\.(quarkus|smallrye|reactivelock)\\..*");
        usesCachesDirectly |= isComponent
                && injected.stream().anyMatch(type -> Cache.class.isAssignableFrom(type) || type == CacheManager.class);
        beans.add(new Bean(
                own.<List<Class<?>>>map(List::of)
                        .orElseGet(() -> bean.types().stream()
                                .flatMap(type -> classesOf(type).limit(1))
                                .filter(type -> type != Object.class)
                                .toList()),
                injected,
                isComponent));
    }

    /** Returns whether Quarkus's own interceptor would still answer a holder's call. */
    boolean hasOriginalInterceptor() {
        return hasOriginal;
    }

    /** Returns the cached methods whose hits a holder may use. */
    List<Method> current() {
        Set<Bean> databaseUsers = databaseUsers();
        Map<Class<?>, Boolean> classes = new HashMap<>();
        for (Bean bean : beans) {
            bean.classes().forEach(type -> classes.merge(type, databaseUsers.contains(bean), Boolean::logicalOr));
        }
        List<Class<?>> components = beans.stream()
                .filter(Bean::isComponent)
                .flatMap(bean -> bean.classes().stream())
                .toList();
        CacheInventory inventory = new CacheInventory(new LoaderInspector(classes, components), usesCachesDirectly);
        Map<Operation, Method> results = new HashMap<>();
        Map<Class<?>, List<Method>> intercepted = new HashMap<>();
        annotated.forEach(type -> intercepted.put(
                type,
                methodsOf(type).stream()
                        .filter(method -> Modifier.isStatic(method.getModifiers()))
                        .toList()));
        classes.keySet().forEach(type -> intercepted.put(type, methodsOf(type)));
        intercepted.forEach((type, methods) -> {
            for (Method method : methods) {
                operationsOf(method).forEach(operation -> inventory.add(operation, type, method));
                resultOf(method).ifPresent(operation -> results.put(operation, method));
            }
        });
        results.keySet().removeIf(each -> each.isRead() ? inventory.canBeOutdated(each) : inventory.holdsRows(each));
        return List.copyOf(results.values());
    }

    /** Returns the beans that are a database API or depend on one. */
    private Set<Bean> databaseUsers() {
        Set<Bean> users = new HashSet<>();
        List<Bean> added = beans.stream()
                .filter(bean -> Stream.concat(bean.classes().stream(), bean.injected().stream())
                        .anyMatch(DatabaseTypes::isApi))
                .toList();
        while (users.addAll(added)) {
            List<Class<?>> provided =
                    added.stream().flatMap(bean -> bean.classes().stream()).toList();
            added = beans.stream()
                    .filter(bean -> bean.injected().stream()
                            .anyMatch(type ->
                                    type != Object.class && provided.stream().anyMatch(type::isAssignableFrom)))
                    .toList();
        }
        return users;
    }

    private static List<Operation> operationsOf(Method method) {
        List<Operation> operations = new ArrayList<>();
        resultOf(method).ifPresent(operations::add);
        ofSpring(method, "CacheEvict").ifPresent(operations::add);
        Stream.concat(
                        Stream.of(method.getAnnotationsByType(CacheInvalidate.class))
                                .map(CacheInvalidate::cacheName),
                        Stream.of(method.getAnnotationsByType(CacheInvalidateAll.class))
                                .map(CacheInvalidateAll::cacheName))
                .forEach(cache -> operations.add(new Operation(method, Set.of(cache), false)));
        return operations;
    }

    /** Returns the operation that stores a method's result. Right after an eviction of its key, that is an update. */
    private static Optional<Operation> resultOf(Method method) {
        CacheResult result = method.getAnnotation(CacheResult.class);
        if (result == null) {
            return ofSpring(method, "Cacheable").or(() -> ofSpring(method, "CachePut"));
        }
        boolean isRead = Stream.of(method.getAnnotationsByType(CacheInvalidate.class))
                .noneMatch(each ->
                        each.cacheName().equals(result.cacheName()) && each.keyGenerator() == result.keyGenerator());
        return Optional.of(new Operation(method, Set.of(result.cacheName()), isRead));
    }

    /** The extension for Spring's annotations replaces them with Quarkus's, but not in the class file. */
    private static Optional<Operation> ofSpring(Method method, String name) {
        return Stream.of(method.getAnnotations())
                .filter(each -> each.annotationType().getName().equals("org.springframework.cache.annotation." + name))
                .findAny()
                .map(each -> new Operation(method, cacheNames(each), name.equals("Cacheable")));
    }

    private static Set<String> cacheNames(Annotation annotation) {
        try {
            Set<String> names = new HashSet<>();
            for (String member : List.of("value", "cacheNames")) {
                Collections.addAll(names, (String[])
                        annotation.annotationType().getMethod(member).invoke(annotation));
            }
            return names;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read the cache names of " + annotation, e);
        }
    }

    private static List<Method> methodsOf(Class<?> bean) {
        List<Method> methods = new ArrayList<>();
        try {
            Collections.addAll(methods, bean.getMethods());
            for (Class<?> type = bean; type != null; type = type.getSuperclass()) {
                Collections.addAll(methods, type.getDeclaredMethods());
            }
        } catch (LinkageError optionalDependency) { // only a library's unused bean can lack a class
            methods.clear();
        }
        return methods;
    }

    private static Stream<Class<?>> classesOf(Type type) {
        return LockedExtension.declarations(type).flatMap(declared -> load(declared.name()).stream());
    }

    /** Returns nothing for a class that Quarkus generates, such as a REST client. */
    private static Optional<Class<?>> load(String name) {
        try {
            return Optional.of(LockedExtension.load(name));
        } catch (ClassNotFoundException | LinkageError generated) {
            return Optional.empty();
        }
    }
}
