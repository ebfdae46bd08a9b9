package io.reactivelock.shared.internal.bytecode;

import static io.reactivelock.shared.internal.reflection.ForeignType.hierarchy;

import java.io.UncheckedIOException;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Decides whether a cached method, its <em>loader</em>, can read a database. It reads class files, because running the
 * method could have effects, and because every instance must reach the same verdict from its first request.
 *
 * <p>The search follows calls, lambdas and new objects, and an interface leads to its beans. In the application's own
 * code, whatever it cannot follow counts as a query: a function in a field, an interface without a bean, or a class
 * that cannot be read. Libraries are full of such code, so there it counts only the use of a database API, and of a
 * bean that depends on one. Not thread-safe.
 */
public final class LoaderInspector {
    /** Matches the types whose values contain other code, and the annotations of fields that can load lazily. */
    private static final Pattern DEFERRED = Pattern.compile("(java\\.util\\.function|jvm\\.functions|lang\\.reflect)\\."
            + "|(Supplier|Function|Callable|Callback|LoadingCache)<|EventPublisher|lang\\.Runnable"
            + "|(Future|CompletionStage|Publisher|Mono|Flux|Flow|Uni|Multi|Stream)<"
            + "|jakarta\\.persistence\\.(\\w+To(One|Many)|ElementCollection)");

    /** The interfaces through which a library calls an object that it was given. */
    private static final Pattern FUNCTION = Pattern.compile(
            "java\\.(util\\.function\\.|util\\.concurrent\\.Callable|lang\\.Runnable)|kotlin\\.jvm\\.functions\\.");

    /** A bean of such a type is no reason to suspect every call on that type. */
    private static final Pattern GENERAL = Pattern.compile("(java|kotlinx?|reactor|org\\.reactivestreams)\\.");

    /** Large libraries that are not read, because they reach a database only through a bean or a field. */
    private static final Pattern LIBRARY = Pattern.compile(GENERAL.pattern()
            + "|(javax|jakarta|jdk|sun|okhttp3|tools\\.jackson|software\\.amazon|ch\\.qos)\\."
            + "|com\\.(sun|fasterxml|github\\.benmanes|google\\.(common|gson|protobuf))\\."
            + "|io\\.(reactivelock|netty|grpc|micrometer|opentelemetry|smallrye|quarkus|vertx)\\."
            + "|org\\.(springframework|slf4j|jboss|apache\\.(commons|hc|http|kafka|logging))\\.");

    private final Map<Class<?>, Boolean> beans;
    private final Set<Object> origins = new HashSet<>();
    private final Map<Class<?>, List<MethodModel>> files = new HashMap<>();

    /**
     * @param beans the class of each bean, and whether that bean depends on a database, directly or not
     * @param components classes of the application, which show the jars and packages that belong to it
     */
    public LoaderInspector(Map<Class<?>, Boolean> beans, Collection<Class<?>> components) {
        this.beans = beans;
        components.stream().filter(type -> !isIn(LIBRARY, type)).forEach(type -> origins.addAll(originsOf(type)));
    }

    /** A method that returns an entity counts too, because its caller may load the entity and put it into the cache. */
    public boolean readsDatabase(Class<?> bean, Method loader) {
        return new Search(loader.getDeclaringClass(), (_, _) -> true, true).from(bean, loader)
                || DatabaseTypes.returnsEntity(bean, loader);
    }

    /**
     * Returns whether the search finds a call in any method. Code that it cannot follow does not count here.
     *
     * @param counts tests the signature that is called on a database API, or on a proxy that depends on a database
     */
    public boolean findsCall(Class<?> bean, Method method, BiPredicate<Class<?>, String> counts) {
        return new Search(method.getDeclaringClass(), counts, false).from(bean, method);
    }

    private static boolean isDeferred(Type type) {
        return DEFERRED.matcher(type.getTypeName()).find();
    }

    private static boolean isIn(Pattern packages, Class<?> type) {
        return packages.matcher(type.getName()).lookingAt();
    }

    /** Returns a class's jar, and the first two parts of its package's name. */
    private static List<Object> originsOf(Class<?> type) {
        return List.of(type.getProtectionDomain(), type.getPackageName().replaceFirst("^(\\w+\\.\\w+)\\..*", "$1"));
    }

    private record Code(Class<?> owner, MethodModel method) {
        Class<?> load(ClassDesc type) {
            return MethodType.fromMethodDescriptorString("()" + type.descriptorString(), owner.getClassLoader())
                    .returnType();
        }
    }

    private final class Search {
        private final Class<?> home;
        private final BiPredicate<Class<?>, String> counts;

        /** The verdict on code that the search cannot follow. */
        private final boolean suspects;

        private final Set<List<?>> seenCalls = new HashSet<>();
        private final Set<Code> seenCode = new HashSet<>();
        private final Queue<Code> pending = new ArrayDeque<>();
        private final Map<Class<?>, Boolean> own = new HashMap<>();

        Search(Class<?> home, BiPredicate<Class<?>, String> counts, boolean suspects) {
            this.home = home;
            this.counts = counts;
            this.suspects = suspects;
        }

        boolean from(Class<?> bean, Method method) {
            try {
                boolean hasHiddenCode = DatabaseTypes.isApi(bean)
                        || Stream.of(method.getGenericParameterTypes()).anyMatch(LoaderInspector::isDeferred);
                return (suspects && hasHiddenCode) || from(bean, ClassFiles.signature(method));
            } catch (NoSuchElementException
                    | UncheckedIOException
                    | IllegalArgumentException
                    | TypeNotPresentException
                    | LinkageError unreadable) {
                return suspects;
            }
        }

        private boolean from(Class<?> bean, String loader) {
            boolean isFound = hidesQuery(bean, loader);
            while (!isFound && !pending.isEmpty()) {
                Code code = pending.remove();
                isFound = code.method().code().orElseThrow().elementStream().anyMatch(each -> isQuery(code, each));
            }
            return isFound;
        }

        private boolean isQuery(Code code, CodeElement element) {
            try {
                return switch (element) {
                    case InvokeInstruction call ->
                        isQuery(code.load(call.owner().asSymbol()), ClassFiles.signature(call));
                    case InvokeDynamicInstruction lambda ->
                        lambda.bootstrapArgs().stream()
                                .anyMatch(argument -> argument instanceof DirectMethodHandleDesc target
                                        && isQuery(
                                                code.load(target.owner()),
                                                target.methodName() + target.lookupDescriptor()));
                    case FieldInstruction access
                    when isOwn(code.owner()) ->
                        hierarchy(code.load(access.owner().asSymbol()))
                                .filter(this::isOwn)
                                .flatMap(type -> Stream.of(type.getDeclaredFields()))
                                .anyMatch(field -> access.name().equalsString(field.getName())
                                        && ((suspects && hidesCode(field)) || isQueryingFunction(field.getType())));
                    default -> false;
                };
            } catch (TypeNotPresentException | LinkageError missing) {
                return suspects && isOwn(code.owner()); // a library's optional dependency may be absent
            }
        }

        private boolean isQuery(Class<?> type, String method) {
            if (type.isArray() || !seenCalls.add(List.of(type, method))) {
                return false;
            }
            boolean isApi = DatabaseTypes.isApi(type);
            if (isApi && counts.test(type, method)) {
                return true;
            }
            if (isApi ? !isOwn(type) : isIn(GENERAL, type)) {
                return false;
            }
            boolean isFollowed = follow(type, method);
            if (type.isSealed()) {
                return Stream.of(type.getPermittedSubclasses()).anyMatch(subtype -> isQuery(subtype, method));
            }
            List<Class<?>> targets =
                    beans.keySet().stream().filter(type::isAssignableFrom).toList();
            if (!targets.isEmpty()) {
                return targets.stream().anyMatch(bean -> hidesQuery(bean, method));
            }
            return suspects
                    && !isFollowed
                    && ((isOwn(type) && Modifier.isAbstract(type.getModifiers()))
                            || hierarchy(type)
                                    .flatMap(each -> Stream.of(each.getDeclaredFields()))
                                    .anyMatch(field -> DatabaseTypes.isApi(field.getType())));
        }

        /** A lambda has no class file. For a proxy or a library's bean, the bean's dependencies decide. */
        private boolean hidesQuery(Class<?> bean, String method) {
            return bean.isHidden()
                    ? suspects && (isOwn(bean) || beans.getOrDefault(bean, true))
                    : !follow(bean, method) && beans.getOrDefault(bean, suspects) && counts.test(bean, method);
        }

        /** The delegate of a decorator need not be a bean. */
        private boolean hidesCode(Field field) {
            return isDeferred(field.getGenericType())
                    || DatabaseTypes.isApi(field.getType())
                    || DEFERRED.matcher(Arrays.toString(field.getAnnotations())).find()
                    || (field.getType().isInterface() && field.getType().isAssignableFrom(field.getDeclaringClass()));
        }

        /** A function that is passed as a value is called by code that the search does not read. */
        private boolean isQueryingFunction(Class<?> type) {
            return hierarchy(type)
                    .filter(each -> isIn(FUNCTION, each))
                    .flatMap(function -> Stream.of(function.getMethods()))
                    .filter(method -> Modifier.isAbstract(method.getModifiers()))
                    .anyMatch(method -> isQuery(type, ClassFiles.signature(method)));
        }

        /**
         * Queues a method's code, and returns whether that code is the application's. A new object may be a task or a
         * callback, so its constructor leads to all its methods.
         */
        private boolean follow(Class<?> type, String signature) {
            if (Proxy.isProxyClass(type)) {
                return false;
            }
            boolean isAll = signature.startsWith("<init>") && (isOwn(type) || type.isAnonymousClass());
            List<Code> found = hierarchy(type)
                    .filter(owner -> isOwn(owner) || !isIn(LIBRARY, owner))
                    .flatMap(owner -> methodsOf(owner).stream().map(method -> new Code(owner, method)))
                    .filter(code -> code.method().code().isPresent())
                    .filter(code -> isAll || ClassFiles.signature(code.method()).equals(signature))
                    .toList();
            found.stream().filter(seenCode::add).forEach(pending::add);
            return found.stream().anyMatch(code -> isOwn(code.owner()));
        }

        private List<MethodModel> methodsOf(Class<?> type) {
            return files.computeIfAbsent(
                    type, _ -> ClassFiles.read(type).orElseThrow().methods());
        }

        /** A library's package counts only in the jar of an application that has itself chosen such a package. */
        private boolean isOwn(Class<?> type) {
            return own.computeIfAbsent(
                    type,
                    _ -> isIn(LIBRARY, type)
                            ? isIn(LIBRARY, home) && type.getProtectionDomain().equals(home.getProtectionDomain())
                            : originsOf(type).stream()
                                    .anyMatch(each -> origins.contains(each)
                                            || originsOf(home).contains(each)));
        }
    }
}
