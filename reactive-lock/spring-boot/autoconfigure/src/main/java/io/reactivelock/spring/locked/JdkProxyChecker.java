package io.reactivelock.spring.locked;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.FencingPolicy;
import io.reactivelock.spring.internal.aop.InvalidLockedException;
import io.reactivelock.spring.internal.aop.LockedAnnotations;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Reports {@code @Locked} methods that a JDK proxy does not expose. They are reachable only by self-invocation, which
 * acquires no lock. The caller may already hold it, so this is a warning unless fencing is required.
 */
final class JdkProxyChecker {
    private static final Logger LOG = Loggers.getLogger(Locked.class);
    private static final String PROBLEM =
            "Spring proxies only the bean's interfaces, and none declares this method, so it runs without its lock";
    private static final String ACTION =
            "Declare it in an interface or set spring.aop.proxy-target-class=true, and call it" + " from another bean.";

    private final Set<Method> warned = ConcurrentHashMap.newKeySet();
    private final BeanFactory beans;

    JdkProxyChecker(BeanFactory beans) {
        this.beans = beans;
    }

    void check(Class<?> userClass, Class<?> proxyClass) {
        Set<Method> locked = LockedAnnotations.methods(userClass);
        if (locked.isEmpty() || Proxy.isProxyClass(userClass)) { // for example, a MyBatis mapper
            return;
        }
        Set<Method> exposed = Stream.of(proxyClass.getInterfaces())
                .flatMap(type -> Stream.of(type.getMethods()))
                .map(method -> AopUtils.getMostSpecificMethod(method, userClass))
                .collect(Collectors.toSet());
        locked.stream().filter(method -> !exposed.contains(method)).forEach(method -> report(method, userClass));
    }

    /** Ignores type-level annotations, because they also match setters and helpers that need no lock. */
    private void report(Method method, Class<?> userClass) {
        List<MergedAnnotation<Locked>> annotations = LockedAnnotations.find(method, userClass).stream()
                .filter(annotation -> annotation.getSource() instanceof Method)
                .toList();
        for (MergedAnnotation<Locked> annotation : annotations) {
            Locked.Fencing fenced = LockedAnnotations.fencing(annotation);
            if (fenced == Locked.Fencing.TRUE || (fenced == Locked.Fencing.AUTO && FencingPolicy.isRequired(beans))) {
                throw InvalidLockedException.of(annotation, method, PROBLEM, ACTION);
            }
        }
        if (!annotations.isEmpty() && warned.add(method)) {
            LOG.warn(InvalidLockedException.location(annotations.get(0), method) + PROBLEM + ". " + ACTION);
        }
    }
}
