package io.reactivelock.spring.internal.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import io.reactivelock.LockClient;
import io.reactivelock.shared.internal.bytecode.CacheInventory.Operation;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.DriverManager;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.data.annotation.Id;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Inspects an application whose caches and locks are in Redis. */
class CacheInventoryTest {
    record Item(@Id String sku) {}

    record Shop(CacheManager caches, LockClient locks) {
        @CachePut("unread")
        public Item entityWithoutAReader(Item item) {
            return item;
        }

        @CachePut("unread")
        public int queryWithoutAReader() {
            return DriverManager.getLoginTimeout();
        }

        @CachePut("codes")
        public Item entityAmongCodes(Item item) {
            return item;
        }

        @CachePut("unread")
        public int counterWithoutAReader(int count) {
            return count;
        }

        @CachePut("codes")
        public int codeWithAQuery() {
            return DriverManager.getLoginTimeout();
        }

        @Cacheable("codes")
        public @Nullable Cache codeWithTheCacheManager() {
            return caches.getCache("other");
        }

        @Cacheable("codes")
        public String codeWithTheLockClient() {
            return locks.toString();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"entityWithoutAReader", "queryWithoutAReader", "entityAmongCodes"})
    void countsAnUpdateOfRows(String method) {
        assertThat(holdsRows(method)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"counterWithoutAReader", "codeWithAQuery", "codeWithTheCacheManager", "codeWithTheLockClient"})
    void findsNoRowsInCodesAndCounters(String method) {
        assertThat(holdsRows(method)).isFalse();
    }

    private static boolean holdsRows(String name) {
        CacheManager caches = RedisCacheManager.create(new LettuceConnectionFactory());
        LockClient locks = (LockClient) Proxy.newProxyInstance(
                LockClient.class.getClassLoader(), new Class<?>[] {LockClient.class}, (_, _, _) -> null);
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerSingleton("redis", new RedisURI());
        beans.registerSingleton("caches", caches);
        beans.registerSingleton("locks", locks);
        beans.registerSingleton("shop", new Shop(caches, locks));
        for (String bean : List.of("caches", "locks")) {
            beans.registerDependentBean("redis", bean);
            beans.registerDependentBean(bean, "shop");
        }
        CacheInterceptor interceptor = new CacheInterceptor();
        interceptor.setCacheOperationSource(new AnnotationCacheOperationSource());
        CacheBeans.Source source =
                (method, bean) -> HolderCacheInterceptor.operationsOf(interceptor, method, bean).stream()
                        .map(HolderCacheInterceptor::describe)
                        .toList();
        Method method = Stream.of(Shop.class.getMethods())
                .filter(each -> each.getName().equals(name))
                .findFirst()
                .orElseThrow();
        Operation operation = source.operationsOf(method, Shop.class).getFirst();
        return CacheBeans.inspect(beans, List.of(source)).holdsRows(operation);
    }
}
