package io.reactivelock.spring.internal.pools;

import io.reactivelock.shared.internal.bytecode.ClassFiles;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Inspects bean definitions without creating the beans. Only the methods that look for pools create lazy beans. */
public final class BeanDefinitionInspector {
    private static final Logger LOG = Loggers.getLogger(FencedPools.NAME);
    private static final Set<String> INJECTING = Set.of("Autowired", "Inject", "Resource");

    private BeanDefinitionInspector() {}

    /** Returns the matching classes of the beans that do not exist yet, such as lazy ones, by bean name. */
    public static Map<String, Class<?>> uncreated(ConfigurableListableBeanFactory beans, Predicate<Class<?>> wanted) {
        Map<String, Class<?>> found = new LinkedHashMap<>();
        for (String name : beans.getBeanDefinitionNames()) {
            if (!beans.containsSingleton(name)) {
                read(beans, name, type -> Optional.<Class<?>>of(type).filter(wanted))
                        .flatMap(Function.identity())
                        .ifPresent(type -> found.put(name, type));
            }
        }
        return found;
    }

    /**
     * Returns the singletons of a type, creating the lazy ones. A bean that cannot be created is skipped: the
     * application may never need it, and gets the error itself if it does.
     */
    static <T> Map<String, T> singletons(ListableBeanFactory beans, Class<T> type) {
        Map<String, T> found = new TreeMap<>();
        for (String name : beans.getBeanNamesForType(type, false, false)) {
            created(beans, name, type).ifPresent(bean -> found.put(name, bean));
        }
        return found;
    }

    static <T> Optional<T> created(ListableBeanFactory beans, String name, Class<T> type) {
        try {
            return Optional.of(beans.getBean(name, type));
        } catch (BeansException e) {
            LOG.debug("Could not create the lazy bean '" + name + "' to look for its pool", e);
            return Optional.empty();
        }
    }

    /**
     * Applies a function to a bean's class. A bean whose classes cannot be loaded can never exist, so it is skipped.
     */
    private static <T> Optional<T> read(
            ConfigurableListableBeanFactory beans, String name, Function<Class<?>, T> read) {
        try {
            Class<?> type = beans.getBeanDefinition(name).isAbstract() ? null : beans.getType(name, false);
            return Optional.<Class<?>>ofNullable(type).map(known -> read.apply(ClassUtils.getUserClass(known)));
        } catch (BeansException | IllegalStateException | TypeNotPresentException | LinkageError unloadable) {
            return Optional.empty();
        }
    }

    /** Returns whether Spring injects a type into a bean, also inside a provider or a collection. */
    public static boolean injects(ConfigurableListableBeanFactory beans, String name, Predicate<Class<?>> wanted) {
        return injectedTypes(beans, name).stream().anyMatch(wanted);
    }

    /** Returns the types of a bean's injection points, with their type arguments and component types. */
    public static List<Class<?>> injectedTypes(ConfigurableListableBeanFactory beans, String name) {
        return read(
                        beans,
                        name,
                        type -> injected(type, factoryMethod(beans, name)).stream()
                                .flatMap(point -> mentioned(ResolvableType.forType(point)))
                                .toList())
                .orElse(List.of());
    }

    private static List<Type> injected(Class<?> bean, @Nullable Method factory) {
        List<Executable> calls =
                new ArrayList<>(factory == null ? List.of(bean.getDeclaredConstructors()) : List.of(factory));
        ReflectionUtils.doWithMethods(bean, calls::add, BeanDefinitionInspector::isInjected);
        List<Type> types = new ArrayList<>();
        calls.forEach(call -> types.addAll(List.of(call.getGenericParameterTypes())));
        ReflectionUtils.doWithFields(
                bean, field -> types.add(field.getGenericType()), BeanDefinitionInspector::isInjected);
        return types;
    }

    private static boolean isInjected(AnnotatedElement member) {
        return Stream.of(member.getAnnotations())
                .anyMatch(one -> INJECTING.contains(one.annotationType().getSimpleName()));
    }

    private static Stream<Class<?>> mentioned(ResolvableType point) {
        return Stream.concat(Stream.of(point, point.getComponentType()), Stream.of(point.getGenerics()))
                .map(ResolvableType::toClass);
    }

    /** Returns whether other beans depend on a bean's concrete class, which rules out a JDK proxy. */
    static boolean needsClass(ConfigurableListableBeanFactory beans, String name, Class<?> actual) {
        Predicate<Class<?>> isOwnClass =
                type -> !type.isInterface() && type != Object.class && type.isAssignableFrom(actual);
        return Stream.of(beans.getBeanDefinitionNames())
                        .anyMatch(other -> !other.equals(name) && injects(beans, other, isOwnClass))
                || isCalledByItsConfiguration(beans, name);
    }

    /**
     * Returns whether a configuration class calls the bean's {@code @Bean} method. Spring's CGLIB subclass returns the
     * bean from such a call, so the bean must keep the method's return type.
     */
    private static boolean isCalledByItsConfiguration(ConfigurableListableBeanFactory beans, String name) {
        Method factory = factoryMethod(beans, name);
        String owner = beans.getMergedBeanDefinition(name).getFactoryBeanName();
        Class<?> subclass = owner == null ? null : beans.getType(owner, false);
        if (factory == null || subclass == null || ClassUtils.getUserClass(subclass) == subclass) {
            return false;
        }
        return calls(ClassUtils.getUserClass(subclass), factory) || calls(factory.getDeclaringClass(), factory);
    }

    /** Searches bytecode for a call. A class without a file counts as a caller, so that the bean keeps its type. */
    private static boolean calls(Class<?> caller, Method method) {
        String signature = ClassFiles.signature(method);
        return ClassFiles.read(caller)
                .map(file -> file.methods().stream()
                        .flatMap(each -> each.code().stream())
                        .flatMap(CodeModel::elementStream)
                        .anyMatch(element -> element instanceof InvokeInstruction call
                                && ClassFiles.signature(call).equals(signature)))
                .orElse(true);
    }

    private static @Nullable Method factoryMethod(ConfigurableListableBeanFactory beans, String name) {
        return beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition merged
                ? merged.getResolvedFactoryMethod()
                : null;
    }
}
