package io.reactivelock.spring.locked;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.FencingPolicy;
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
 * Finds the locked methods that a proxy of interfaces does not have. Only the bean itself can call them, and such a
 * call takes no lock. A caller that holds the lock already is correct, so startup fails only if fencing is required.
 */
final class InterfaceProxies {
    private static final Logger LOG = Loggers.getLogger(Locked.class);
    private static final String RULE =
            "Spring proxies only the bean's interfaces, and none declares this method, so it runs without its lock";
    private static final String ACTION =
            "Declare it in an interface or set spring.aop.proxy-target-class=true, and call it" + " from another bean.";

    private final Set<Method> warned = ConcurrentHashMap.newKeySet();
    private final BeanFactory beans;

    InterfaceProxies(BeanFactory beans) {
        this.beans = beans;
    }

    void check(Class<?> userClass, Class<?> proxyClass) {
        Set<Method> locked = LockedAnnotations.methods(userClass);
        if (locked.isEmpty() || Proxy.isProxyClass(userClass)) { // a mapper of MyBatis has only its interfaces' methods
            return;
        }
        Set<Method> reached = Stream.of(proxyClass.getInterfaces())
                .flatMap(type -> Stream.of(type.getMethods()))
                .map(method -> AopUtils.getMostSpecificMethod(method, userClass))
                .collect(Collectors.toSet());
        locked.stream().filter(method -> !reached.contains(method)).forEach(method -> report(method, userClass));
    }

    /** An annotation on the type also covers setters and helpers, which nobody has asked to lock. */
    private void report(Method method, Class<?> userClass) {
        List<MergedAnnotation<Locked>> annotations = LockedAnnotations.find(method, userClass).stream()
                .filter(annotation -> annotation.getSource() instanceof Method)
                .toList();
        for (MergedAnnotation<Locked> annotation : annotations) {
            Locked.Fencing fenced = annotation.getEnum("fenced", Locked.Fencing.class);
            if (fenced == Locked.Fencing.TRUE || (fenced == Locked.Fencing.AUTO && FencingPolicy.isRequired(beans))) {
                throw InvalidLockedException.of(annotation, method, RULE, ACTION);
            }
        }
        if (!annotations.isEmpty() && warned.add(method)) {
            LOG.warn(InvalidLockedException.where(annotations.get(0), method) + RULE + ". " + ACTION);
        }
    }
}
