package io.reactivelock.spring.internal.cache;

import io.reactivelock.shared.internal.bytecode.CacheInventory.Operation;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheableOperation;

/**
 * Spring's interceptor in two steps. The first finds the caches and keys, which may depend on the calling thread, as a
 * tenant's do. The second uses them, and for a reactive method it runs only when the subscriber is known.
 */
@SuppressWarnings("serial") // never serialised
final class HolderCacheInterceptor extends CacheInterceptor {
    private static final ScopedValue<Run> RUN = ScopedValue.newInstance();

    private final CachePolicy policy;

    private record Run(ResolvedCall call, @Nullable Holder holder) {}

    /** Copies the settings of Spring's own interceptor. */
    HolderCacheInterceptor(CacheInterceptor original, BeanFactory beans, CachePolicy policy) {
        this.policy = policy;
        configure(original::getErrorHandler, original::getKeyGenerator, original::getCacheResolver, () -> null);
        setCacheOperationSource(original.getCacheOperationSource());
        setBeanFactory(beans);
        afterSingletonsInstantiated();
    }

    static Collection<CacheOperation> operationsOf(CacheInterceptor interceptor, Method method, Class<?> bean) {
        return Objects.requireNonNullElse(
                Objects.requireNonNull(interceptor.getCacheOperationSource()).getCacheOperations(method, bean),
                List.of());
    }

    static Operation describe(CacheOperation operation) {
        return new Operation(operation, operation.getCacheNames(), operation instanceof CacheableOperation);
    }

    /** Returns null if the method only reads values that no database supplies, so that a lock changes nothing. */
    @Nullable
    ResolvedCall resolve(MethodInvocation call) {
        Object target = Objects.requireNonNull(call.getThis());
        Class<?> bean = AopProxyUtils.ultimateTargetClass(target);
        Collection<CacheOperation> operations = operationsOf(this, call.getMethod(), bean);
        if (operations.stream()
                .map(HolderCacheInterceptor::describe)
                .allMatch(each -> each.isRead() && !policy.inventory().holdsRows(each))) {
            return null;
        }
        ResolvedCall resolved = new ResolvedCall();
        for (CacheOperation operation : operations) {
            CacheOperationMetadata metadata = getCacheOperationMetadata(operation, call.getMethod(), bean);
            resolved.contexts.put(operation, new ResolvedContext(metadata, call.getArguments(), target));
        }
        return resolved;
    }

    @Override
    protected CacheOperationContext getOperationContext(
            CacheOperation operation, Method method, @Nullable Object[] args, Object target, Class<?> targetClass) {
        Run run = RUN.get();
        return Objects.requireNonNull(run.call().contexts.get(operation)).copyFor(run.holder());
    }

    /**
     * A hit of the call stays a hit, because after an eviction the method would run on the subscriber's thread. Only a
     * holder asks again, because the call may precede its lock.
     */
    @Override
    @SuppressWarnings("unchecked") // the entry is a result of the same method
    protected <T> CompletableFuture<T> doRetrieve(Cache cache, Object key, Supplier<CompletableFuture<T>> loader) {
        Run run = RUN.get();
        CompletableFuture<?> entry = run.call().entry;
        if (entry == null || run.holder() != null) {
            return super.doRetrieve(cache, key, loader);
        }
        return entry.thenCompose(hit -> hit == null
                ? super.doRetrieve(cache, key, loader)
                : CompletableFuture.completedFuture(
                        (T) (hit instanceof Cache.ValueWrapper wrapper ? wrapper.get() : hit)));
    }

    final class ResolvedCall {
        private final Map<CacheOperation, ResolvedContext> contexts = new HashMap<>();
        private volatile @Nullable CompletableFuture<?> entry;

        boolean isSynchronized() {
            return contexts.keySet().stream()
                    .anyMatch(each -> each instanceof CacheableOperation read && read.isSync());
        }

        /** Asks the only cache of a synchronized method. Returns false if it is known to have no entry. */
        boolean lookUp() {
            ResolvedContext read = contexts.values().iterator().next();
            if (read.readKey != null) {
                entry = doRetrieve(read.getCaches().iterator().next(), read.readKey);
            }
            return entry != null;
        }

        /** Without a holder, the caches behave as usual. */
        @Nullable
        Object run(@Nullable Holder holder, MethodInvocation call) throws Throwable {
            return ScopedValue.where(RUN, new Run(this, holder)).<@Nullable Object, Throwable>call(() -> invoke(call));
        }
    }

    /** Is copied for each subscription, because a constructor would resolve the caches again. */
    private final class ResolvedContext extends CacheOperationContext implements Cloneable {
        private final @Nullable Object readKey;
        private Collection<? extends Cache> view = super.getCaches();

        /** The key and the condition of an update may need the result, so Spring evaluates them later. */
        ResolvedContext(CacheOperationMetadata metadata, @Nullable Object[] args, Object target) {
            super(metadata, args, target);
            boolean isRead = getOperation() instanceof CacheableOperation && isConditionPassing(null);
            readKey = isRead ? super.generateKey(null) : null;
        }

        ResolvedContext copyFor(@Nullable Holder holder) {
            try {
                ResolvedContext copy = (ResolvedContext) clone();
                copy.view = holder == null ? view : policy.view(holder, getMethod(), describe(getOperation()), view);
                return copy;
            } catch (CloneNotSupportedException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        protected @Nullable Object generateKey(@Nullable Object result) {
            return readKey != null ? readKey : super.generateKey(result);
        }

        @Override
        protected Collection<? extends Cache> getCaches() {
            return view;
        }
    }
}
