package io.reactivelock.spring.locked;

import static io.reactivelock.spring.locked.ValueTracker.BEAN;
import static io.reactivelock.spring.locked.ValueTracker.UNKNOWN;
import static java.lang.classfile.ClassFile.ACC_ABSTRACT;
import static java.lang.classfile.ClassFile.ACC_BRIDGE;
import static java.lang.classfile.ClassFile.ACC_FINAL;
import static java.lang.classfile.ClassFile.ACC_PRIVATE;
import static java.lang.classfile.ClassFile.ACC_PROTECTED;
import static java.lang.classfile.ClassFile.ACC_STATIC;
import static java.lang.classfile.ClassFile.ACC_SYNTHETIC;

import io.reactivelock.shared.internal.bytecode.ClassFiles;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Finds the calls that a bean makes through {@code this}, in the class files of its class and its supertypes.
 *
 * <p>The search starts at each <em>entry</em>, a method that other code calls, and follows {@code this} through helper
 * methods, lambdas and inner classes. It does not follow it into a field or another class. A class without a class
 * file, as in a native image, shows no calls. A method is identified by its name and descriptor.
 */
final class SelfCalls {
    private final Class<?> bean;

    /** The internal names of the class and its supertypes, in the order in which they override each other. */
    private final Set<String> hierarchy = new LinkedHashSet<>();

    private final Map<String, Map<String, Code>> methodsByClass = new HashMap<>();
    private final Set<Code> called = new HashSet<>();

    /** @param arguments for each argument, the position of the entry's parameter that it is, or a negative number */
    record Call(String entry, String callee, List<Integer> arguments) {}

    private record Code(ClassModel file, MethodModel model) {
        boolean has(int modifiers) {
            return (model.flags().flagsMask() & modifiers) != 0;
        }

        String owner() {
            return file.thisClass().asInternalName();
        }

        String method() {
            return ClassFiles.signature(model);
        }
    }

    private SelfCalls(Class<?> bean) {
        this.bean = bean;
        for (Class<?> type = bean; type != null; type = type.getSuperclass()) {
            hierarchy.add(ClassFiles.internalName(type));
        }
        addInterfaces(ClassUtils.getAllInterfacesForClassAsSet(bean));
    }

    private void addInterfaces(Iterable<Class<?>> types) {
        for (Class<?> type : types) {
            hierarchy.remove(ClassFiles.internalName(type)); // it must follow each of its subtypes
            hierarchy.add(ClassFiles.internalName(type));
            addInterfaces(List.of(type.getInterfaces()));
        }
    }

    /** @param isSubclassed whether the proxy is a subclass, in whose final methods {@code this} is the proxy */
    static List<Call> in(Class<?> bean, boolean isSubclassed) {
        SelfCalls search = new SelfCalls(bean);
        Map<Code, List<Call>> byEntry = new LinkedHashMap<>();
        search.instanceMethods().forEach(code -> byEntry.put(code, search.new Walk(code).calls()));
        return byEntry.entrySet().stream()
                .filter(entry -> search.isEntry(entry.getKey(), isSubclassed))
                .flatMap(entry -> entry.getValue().stream())
                .toList();
    }

    /**
     * A private or protected method that the bean never calls is a callback, such as {@code @PostConstruct}. A default
     * method of the JDK or Spring, such as {@code Consumer.andThen}, is inherited whether or not anybody calls it.
     */
    private boolean isEntry(Code code, boolean isSubclassed) {
        boolean isLibraryDefault =
                code.file().flags().has(AccessFlag.INTERFACE) && code.owner().matches("(java|org/springframework)/.*");
        return !isLibraryDefault
                && !(isSubclassed && code.has(ACC_FINAL) && !code.has(ACC_PRIVATE))
                && !(code.has(ACC_PRIVATE | ACC_PROTECTED) && called.contains(code));
    }

    private List<Code> instanceMethods() {
        return hierarchy.stream()
                .flatMap(type -> methodsOf(type).values().stream())
                .filter(code -> !code.has(ACC_STATIC | ACC_SYNTHETIC | ACC_ABSTRACT))
                .filter(code -> code.has(ACC_PRIVATE) || code.method().startsWith("<") || !isOverridden(code))
                .toList();
    }

    /** A bridge with the method's own descriptor only makes it visible, unless an override stands beside it. */
    private boolean isOverridden(Code code) {
        String name = code.method().substring(0, code.method().indexOf('(') + 1);
        return hierarchy.stream()
                .takeWhile(type -> !type.equals(code.owner()))
                .map(this::methodsOf)
                .anyMatch(methods -> methods.containsKey(code.method())
                        && methods.values().stream()
                                .anyMatch(other -> other.method().startsWith(name) && !other.has(ACC_BRIDGE)));
    }

    private @Nullable Code find(Stream<String> types, String method) {
        return types.flatMap(type -> Stream.ofNullable(methodsOf(type).get(method)))
                .filter(code -> !code.has(ACC_ABSTRACT))
                .findFirst()
                .orElse(null);
    }

    private boolean isNested(String type) {
        return !hierarchy.contains(type) && hierarchy.stream().anyMatch(outer -> type.startsWith(outer + "$"));
    }

    private Map<String, Code> methodsOf(String type) {
        return methodsByClass.computeIfAbsent(type, this::read);
    }

    private Map<String, Code> read(String type) {
        Map<String, Code> methods = new LinkedHashMap<>();
        if (!type.equals("java/lang/Object")) {
            ClassFiles.read(type, bean)
                    .ifPresent(file -> file.methods()
                            .forEach(method -> methods.put(ClassFiles.signature(method), new Code(file, method))));
        }
        return methods;
    }

    /** The search from one entry. */
    private final class Walk implements ValueTracker.Listener {
        private final Code entry;
        private final Set<List<?>> visited = new HashSet<>();
        private final List<Call> calls = new ArrayList<>();

        Walk(Code entry) {
            this.entry = entry;
        }

        List<Call> calls() {
            int count = entry.model().methodTypeSymbol().parameterCount();
            enter(
                    entry,
                    IntStream.range(-1, count).mapToObj(i -> i < 0 ? BEAN : i).toList());
            return calls;
        }

        private void enter(Code code, List<Integer> operands) {
            if (visited.add(List.of(code, operands))) {
                ValueTracker tracker = new ValueTracker(this, code.model().methodTypeSymbol(), operands);
                code.model().code().ifPresent(body -> body.forEach(tracker::track));
            }
        }

        @Override
        public boolean holdsBean(String field, String type) {
            return field.startsWith("this$") && hierarchy.contains(type);
        }

        /** The methods of an inner class count as a part of the method that creates it. */
        @Override
        public void onNew(String type) {
            if (isNested(type)) {
                for (Code code : methodsOf(type).values()) {
                    int count = code.model().methodTypeSymbol().parameterCount() + (code.has(ACC_STATIC) ? 0 : 1);
                    enter(code, Collections.nCopies(count, UNKNOWN));
                }
            }
        }

        @Override
        public void onCall(String owner, String method, boolean isVirtual, List<Integer> operands) {
            int count = MethodTypeDesc.ofDescriptor(method.substring(method.indexOf('(')))
                    .parameterCount();
            boolean isOnBean = operands.size() > count && operands.get(0) == BEAN;
            if (!isOnBean && !operands.contains(BEAN) && !isNested(owner)) {
                return;
            }
            Code code = hierarchy.contains(owner) || isNested(owner)
                    ? methodsOf(owner).get(method)
                    : null;
            if (isOnBean && (code == null || !code.has(ACC_PRIVATE))) {
                calls.add(new Call(entry.method(), method, operands.subList(1, operands.size())));
                code = find(hierarchy.stream().dropWhile(type -> !isVirtual && !type.equals(owner)), method);
            }
            if (code != null) {
                if (!code.equals(entry)) {
                    called.add(code);
                }
                enter(code, operands);
            }
        }
    }
}
