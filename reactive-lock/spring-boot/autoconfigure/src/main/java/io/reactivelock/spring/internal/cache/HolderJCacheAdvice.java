package io.reactivelock.spring.internal.cache;

import io.reactivelock.shared.internal.bytecode.CacheInventory.Operation;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import javax.cache.annotation.CacheMethodDetails;
import javax.cache.annotation.CacheResolverFactory;
import javax.cache.annotation.CacheResult;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.jcache.interceptor.DefaultJCacheOperationSource;
import org.springframework.cache.jcache.interceptor.JCacheInterceptor;
import org.springframework.cache.jcache.interceptor.JCacheOperationSource;
import org.springframework.util.function.SingletonSupplier;

/**
 * Sends a blocking holder's calls through a copy of Spring's JCache interceptor, whose resolvers return the holder's
 * view of each cache. For a reactive method, JCache stores the publisher and not its values. Needs the JCache API and
 * spring-context-support.
 */
final class HolderJCacheAdvice implements MethodInterceptor, CacheBeans.Source {
    private final JCacheInterceptor original;
    private final Supplier<CachePolicy> policy;
    private final Supplier<JCacheInterceptor> forHolders;

    HolderJCacheAdvice(Advice original, BeanFactory beans, Supplier<CachePolicy> policy) {
        this.original = (JCacheInterceptor) original;
        this.policy = policy;
        this.forHolders = SingletonSupplier.of(() -> copy(beans));
    }

    private JCacheInterceptor copy(BeanFactory beans) {
        if (!(original.getCacheOperationSource() instanceof DefaultJCacheOperationSource settings)) {
            throw new IllegalStateException("A lock holder cannot bypass the caches of "
                    + original.getCacheOperationSource() + ". Use a DefaultJCacheOperationSource.");
        }
        HolderSource source = new HolderSource(settings);
        source.setBeanFactory(beans);
        JCacheInterceptor copy = new JCacheInterceptor(original::getErrorHandler);
        copy.setCacheOperationSource(source);
        copy.afterPropertiesSet();
        return copy;
    }

    @Override
    public List<Operation> operationsOf(Method method, Class<?> bean) {
        JCacheOperationSource source = original.getCacheOperationSource();
        return source.hasCacheOperation(method, bean)
                ? List.of(describe(Objects.requireNonNull(source.getCacheOperation(method, bean))))
                : List.of();
    }

    /** With {@code skipGet}, a method always runs, and so updates its cache. */
    private static Operation describe(CacheMethodDetails<?> details) {
        boolean isRead = details.getCacheAnnotation() instanceof CacheResult result && !result.skipGet();
        return new Operation(details.getMethod(), Set.of(details.getCacheName()), isRead);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        return (LockedCall.isThreadFenced() ? forHolders.get() : original).invoke(call);
    }

    private final class HolderSource extends DefaultJCacheOperationSource {
        HolderSource(DefaultJCacheOperationSource settings) {
            super(
                    settings::getCacheManager,
                    settings::getCacheResolver,
                    settings::getExceptionCacheResolver,
                    settings::getKeyGenerator);
        }

        @Override
        protected CacheResolver getCacheResolver(
                @Nullable CacheResolverFactory factory, CacheMethodDetails<?> details) {
            return forHolders(super.getCacheResolver(factory, details), describe(details));
        }

        /** A cached exception can hide a row that another instance has inserted. */
        @Override
        protected CacheResolver getExceptionCacheResolver(
                @Nullable CacheResolverFactory factory, CacheMethodDetails<CacheResult> details) {
            return forHolders(super.getExceptionCacheResolver(factory, details), describe(details));
        }

        private CacheResolver forHolders(CacheResolver resolver, Operation operation) {
            return context -> {
                Collection<? extends Cache> caches = resolver.resolveCaches(context);
                Holder holder = Holder.ofThread();
                return holder == null ? caches : policy.get().view(holder, context.getMethod(), operation, caches);
            };
        }
    }
}
