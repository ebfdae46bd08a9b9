package io.reactivelock.quarkus.internal;

import io.quarkus.cache.runtime.CacheResultInterceptor;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.mutiny.internal.Contexts;
import io.reactivelock.shared.internal.bytecode.ClassFiles;
import io.smallrye.mutiny.Context;
import io.smallrye.mutiny.Uni;
import jakarta.annotation.Priority;
import jakarta.inject.Inject;
import jakarta.interceptor.AroundInvoke;
import jakarta.interceptor.Interceptor;
import jakarta.interceptor.InvocationContext;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of Quarkus's interceptor for {@code @CacheResult}, because no other interceptor could skip it. A
 * fenced holder runs a method whose cached rows can be outdated, and does not store the result, which it may yet roll
 * back. {@link CachedMethods} adds the binding, which Quarkus rejects in the source of any class but its own.
 */
@Interceptor
@Priority(CacheResultInterceptor.BASE_PRIORITY + 2)
class HolderCacheInterceptor extends CacheResultInterceptor {
    private static final Object ANY_FENCE = new Object();
    private static final boolean HAS_SESSIONS = Feature.present().contains(Feature.HIBERNATE_REACTIVE);

    private final Map<Method, Boolean> isCurrent = new ConcurrentHashMap<>();
    private final LockUsage usage;
    private final Settings settings;

    @Inject
    HolderCacheInterceptor(LockUsage usage, Settings settings) {
        this.usage = usage;
        this.settings = settings;
    }

    @Override
    @AroundInvoke
    public @Nullable Object intercept(InvocationContext call) throws Throwable {
        if (!settings.bypassesCache || isCurrent.computeIfAbsent(call.getMethod(), this::isCurrent)) {
            return super.intercept(call);
        }
        if (isHolder()) {
            return call.proceed();
        }
        // Quarkus computes the key now, and asks the cache at the subscription, which may be a holder's.
        Object result = super.intercept(call);
        return call.getMethod().getReturnType() == Uni.class && result instanceof Uni<?> cached
                ? Uni.createFrom().<Object>context(context -> isHolder(context) ? load(call) : cached)
                : result;
    }

    /** The build knows a REST client by its interface, because the bean's class is generated. */
    private boolean isCurrent(Method method) {
        Class<?> owner = method.getDeclaringClass();
        Stream<Method> declarations = owner.getName().endsWith("$$CDIWrapper")
                ? Stream.of(owner.getInterfaces())
                        .flatMap(client -> Stream.of(client.getMethods()))
                        .filter(each -> ClassFiles.signature(each).equals(ClassFiles.signature(method)))
                : Stream.of(method);
        return declarations.map(LockUsage::keyOf).anyMatch(usage.currentCaches()::contains);
    }

    private static boolean isHolder() {
        return !ThreadLeases.fencedBy(ANY_FENCE).isEmpty() || (HAS_SESSIONS && JoinedTransaction.current() != null);
    }

    private static boolean isHolder(Context subscriber) {
        return isHolder()
                || !FencedLeases.anywhere(Contexts.toReactor(subscriber)).isEmpty();
    }

    private static Uni<?> load(InvocationContext call) {
        try {
            return (Uni<?>) Objects.requireNonNull(call.proceed());
        } catch (Exception e) {
            return Uni.createFrom().failure(e);
        }
    }
}
