package io.reactivelock.spring.locked;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.aop.InvalidLockedException;
import io.reactivelock.spring.internal.aop.LockedAnnotations;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotation;

/** Rejects {@code @Locked} methods that a JDK proxy does not expose. No call could acquire their lock. */
final class JdkProxyChecker {
    private static final String PROBLEM =
            "Spring proxies only the bean's interfaces, and none declares this method, so it runs without its lock";
    private static final String ACTION =
            "Declare it in an interface or set spring.aop.proxy-target-class=true, and call it from another bean.";

    private JdkProxyChecker() {}

    static void check(Class<?> userClass, Class<?> proxyClass) {
        Set<Method> locked = LockedAnnotations.methods(userClass);
        if (locked.isEmpty() || Proxy.isProxyClass(userClass)) { // for example, a MyBatis mapper
            return;
        }
        Set<Method> exposed = Stream.of(proxyClass.getInterfaces())
                .flatMap(type -> Stream.of(type.getMethods()))
                .map(method -> AopUtils.getMostSpecificMethod(method, userClass))
                .collect(Collectors.toSet());
        locked.stream().filter(method -> !exposed.contains(method)).forEach(method -> reject(method, userClass));
    }

    /** Ignores type-level annotations, because they also match setters and helpers that need no lock. */
    private static void reject(Method method, Class<?> userClass) {
        for (MergedAnnotation<Locked> annotation : LockedAnnotations.find(method, userClass)) {
            if (annotation.getSource() instanceof Method) {
                throw InvalidLockedException.of(annotation, method, PROBLEM, ACTION);
            }
        }
    }
}
