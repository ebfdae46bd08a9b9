package io.reactivelock.spring.fenced;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.spring.Fenced;
import io.reactivelock.spring.UnfencedWriteException;
import io.reactivelock.spring.internal.aop.BlockingReturnType;
import io.reactivelock.spring.internal.aop.ReactiveReturnType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.data.r2dbc.repository.Modifying;
import org.springframework.data.repository.core.RepositoryInformation;
import org.springframework.util.Assert;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * A fenced write method.
 *
 * @param name the method name, for messages
 * @param result the return type
 * @param resources the resource expressions, or empty to use the name of the innermost lock
 * @param subjects the objects against which the expressions are evaluated
 * @param stream the adapter of the argument with the entities, if that is a publisher
 */
record FencedMethod(
        String name,
        ReactiveReturnType result,
        List<ResourceExpression> resources,
        WriteSubjects subjects,
        Optional<ReactiveAdapter> stream) {

    private static final List<String> WRITE_PREFIXES = List.of("save", "delete", "remove");

    /**
     * Returns the fenced methods of a repository.
     *
     * @param idProperty supplies the name of the entity's id, which is not known yet
     * @throws IllegalStateException if a method cannot be fenced
     */
    static Map<Method, FencedMethod> allOf(RepositoryInformation information, Supplier<String> idProperty) {
        Fenced all = ofType(information);
        Map<Method, FencedMethod> methods = new HashMap<>();
        for (Method method : information.getRepositoryInterface().getMethods()) {
            Fenced own = AnnotatedElementUtils.findMergedAnnotation(method, Fenced.class);
            Fenced nearest = own != null ? own : all != null && isWrite(method) ? all : null;
            if (nearest != null) {
                methods.put(method, of(method, nearest, information, idProperty));
            }
        }
        return methods;
    }

    private static @Nullable Fenced ofType(RepositoryInformation information) {
        Fenced ofRepository =
                AnnotatedElementUtils.findMergedAnnotation(information.getRepositoryInterface(), Fenced.class);
        return ofRepository != null
                ? ofRepository
                : AnnotatedElementUtils.findMergedAnnotation(information.getDomainType(), Fenced.class);
    }

    private static boolean isWrite(Method method) {
        if (method.isDefault() || Modifier.isStatic(method.getModifiers())) {
            return false;
        }
        return AnnotatedElementUtils.hasAnnotation(method, Modifying.class)
                || WRITE_PREFIXES.stream().anyMatch(method.getName()::startsWith);
    }

    private static FencedMethod of(
            Method method, Fenced fenced, RepositoryInformation information, Supplier<String> idProperty) {
        String name = information.getRepositoryInterface().getSimpleName() + '.' + method.getName();
        List<ResourceExpression> resources = List.of(fenced.resource()).stream()
                .map(expression -> ResourceExpression.parse(expression, name))
                .toList();
        WriteSubjects subjects = WriteSubjects.of(method, information, idProperty);
        if (!resources.isEmpty()) {
            subjects.requireNames(name);
        }
        Optional<ReactiveAdapter> stream =
                resources.isEmpty() ? Optional.empty() : subjects.type(method).map(FencedMethod::adapter);
        return new FencedMethod(name, returnType(method, name), resources, subjects, stream);
    }

    private static ReactiveReturnType returnType(Method method, String name) {
        try {
            Assert.isTrue(!BlockingReturnType.isBlocking(method), "it returns " + method.getReturnType());
            return ReactiveReturnType.of(method);
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException(
                    name + " is @Fenced and must return a Mono, a Flux or another reactive type, or be a suspending"
                            + " function, but " + e.getMessage(),
                    e);
        }
    }

    private static @Nullable ReactiveAdapter adapter(Class<?> type) {
        return ReactiveAdapterRegistry.getSharedInstance().getAdapter(type);
    }

    /** Returns whether the entities must be collected first: from a publisher, or from a single-use iterable. */
    boolean isStream(@Nullable Object[] arguments) {
        if (resources.isEmpty() || subjects.kind() == WriteSubjects.Kind.ARGUMENTS) {
            return false;
        }
        Object subject = arguments[subjects.index()];
        return subject != null
                && (stream.isPresent() || (subject instanceof Iterable && !(subject instanceof Collection)));
    }

    /** Collects the entities, and returns the same arguments with a list in their place. */
    Mono<@Nullable Object[]> collect(@Nullable Object[] arguments) {
        Object subject = Objects.requireNonNull(arguments[subjects.index()]);
        Flux<?> entities = stream.isPresent()
                ? Flux.from(stream.get().toPublisher(subject))
                : Flux.fromIterable((Iterable<?>) subject);
        return entities.collectList().map(list -> with(arguments, list));
    }

    /** Converts the collected list back to the parameter's type, which may be a publisher. */
    @Nullable
    Object[] streamed(@Nullable Object[] collected) {
        List<?> list = (List<?>) Objects.requireNonNull(collected[subjects.index()]);
        return stream.map(type -> with(collected, type.fromPublisher(Flux.fromIterable(list))))
                .orElse(collected);
    }

    private @Nullable Object[] with(@Nullable Object[] arguments, Object subject) {
        @Nullable Object[] copy = arguments.clone();
        copy[subjects.index()] = subject;
        return copy;
    }

    /**
     * Returns the token of each resource of a call, or an empty map if the call writes nothing.
     *
     * @throws UnfencedWriteException if a resource has no lease
     */
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read
    Map<String, FencingToken> tokens(ContextView context, @Nullable Object[] arguments) {
        if (resources.isEmpty()) {
            Lease lease = Lease.current(context).orElseThrow(() -> unfenced("no lease"));
            return Map.of(lease.name(), lease.token());
        }
        Map<String, FencingToken> tokens = new LinkedHashMap<>();
        for (String resource : names(arguments)) {
            Lease lease =
                    Lease.current(context, resource).orElseThrow(() -> unfenced("no lease for '" + resource + "'"));
            tokens.put(resource, lease.token());
        }
        return tokens;
    }

    private Set<String> names(@Nullable Object[] arguments) {
        Map<String, @Nullable Object> variables = subjects.variables(arguments);
        Set<String> names = new LinkedHashSet<>();
        for (Object root : subjects.roots(arguments, variables)) {
            for (ResourceExpression resource : resources) {
                names.addAll(resource.names(root, variables));
            }
        }
        return names;
    }

    private UnfencedWriteException unfenced(String missing) {
        return new UnfencedWriteException(
                name + " is @Fenced, but there is " + missing + " in the Reactor Context: return a Mono or a Flux, and"
                        + " subscribe to it inside withLock, or in a @Locked method",
                null);
    }
}
