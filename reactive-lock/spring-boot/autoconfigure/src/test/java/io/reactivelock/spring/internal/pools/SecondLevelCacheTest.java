package io.reactivelock.spring.internal.pools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import jakarta.persistence.EntityManagerFactory;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;

class SecondLevelCacheTest {
    @Test
    void doesNotMakeStartupWaitForABackgroundBootstrap() {
        CompletableFuture<Thread> waitingThread = new CompletableFuture<>();
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean() {
            @Override
            public EntityManagerFactory getNativeEntityManagerFactory() {
                waitingThread.complete(Thread.currentThread());
                return null;
            }
        };
        factory.setBootstrapExecutor(new SimpleAsyncTaskExecutor());
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerSingleton("entityManagerFactory", factory);

        SecondLevelCache.warnIfUsed(beans);

        assertThat(waitingThread).succeedsWithin(PATIENCE).isNotSameAs(Thread.currentThread());
    }
}
