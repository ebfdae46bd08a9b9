package io.reactivelock.spring.locked;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.Locked;
import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandles;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.RetryConfiguration;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

class AdviceOrderTest {
    static class Shop {
        @Retryable(backoff = @Backoff(delay = 1))
        @Locked("item")
        public void sell(List<Long> tokens) {
            tokens.add(HeldLock.current().orElseThrow().token().value());
            if (tokens.size() == 1) {
                throw new IllegalStateException("the first try fails");
            }
        }

        @Locked("item")
        public void restock() {}
    }

    /** Stands for {@code @EnableRetry}, which would need AspectJ on the class path of all tests. */
    static class Retries extends RetryConfiguration {
        private static final long serialVersionUID = 1L;

        private final int order;

        Retries(int order) {
            this.order = order;
        }

        @Override
        public int getOrder() {
            return order;
        }
    }

    private static ApplicationContextRunner lazyShop(int retryOrder) {
        return LockedContexts.withLocks()
                .withBean(Shop.class, Shop::new, bean -> bean.setLazyInit(true))
                .withBean(
                        Retries.class,
                        () -> new Retries(retryOrder),
                        bean -> bean.setRole(BeanDefinition.ROLE_INFRASTRUCTURE));
    }

    private static List<Long> tokensOfTwoTries(Shop shop) {
        List<Long> tokens = new CopyOnWriteArrayList<>();
        shop.sell(tokens);
        return tokens;
    }

    @Test
    void keepsTheLeaseIfRetriesRunInsideTheLock() {
        lazyShop(Ordered.LOWEST_PRECEDENCE - 1).run(context -> {
            List<Long> tokens = tokensOfTwoTries(context.getBean(Shop.class));
            assertThat(tokens).containsExactly(tokens.get(0), tokens.get(0));
        });
    }

    @Test
    void startsDespiteALazyBeanWithAMissingDependency() throws IllegalAccessException {
        byte[] bytes = ClassFile.of()
                .build(
                        ClassDesc.of("io.reactivelock.spring.locked.OptionalClient"),
                        type -> type.withMethod(
                                "use",
                                MethodTypeDesc.ofDescriptor("(Labsent/Library;)V"),
                                ClassFile.ACC_PUBLIC | ClassFile.ACC_NATIVE,
                                _ -> {}));
        Class<?> optional = MethodHandles.lookup().defineClass(bytes);

        lazyShop(Ordered.LOWEST_PRECEDENCE - 1)
                .withInitializer(context -> ((BeanDefinitionRegistry) context)
                        .registerBeanDefinition(
                                "optional",
                                BeanDefinitionBuilder.rootBeanDefinition(optional)
                                        .setLazyInit(true)
                                        .getBeanDefinition()))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void takesTheLockAgainWithTheAdvisedOrder() {
        lazyShop(2147482646).run(context -> {
            assertThat(tokensOfTwoTries(context.getBean(Shop.class))).hasSize(2).doesNotHaveDuplicates();
        });
    }

    @Test
    @DisplayName("is ordered just outside transactions, unless a property sets the order")
    void isOrderedOutsideTransactionsByDefault() {
        for (Map.Entry<String, Integer> order : Map.of(
                        "", Ordered.LOWEST_PRECEDENCE - 1000, "reactive-lock.aspect.order=7", 7)
                .entrySet()) {
            LockedContexts.withoutLocks()
                    .withPropertyValues(order.getKey())
                    .run(context -> assertThat(
                                    List.of(context.getBean("reactiveLockAdvisor", DefaultPointcutAdvisor.class)
                                            .getOrder()))
                            .containsExactly(order.getValue()));
        }
        assertThat(LockedProperties.DEFAULT_ORDER).isEqualTo(2147482647);
    }

    @EnableTransactionManagement(order = Ordered.HIGHEST_PRECEDENCE)
    static class TransactionsFirst {
        @Bean
        DataSourceTransactionManager transactions() {
            return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }
    }

    static class Sales {
        @Locked(name = "item", fenced = Locked.Fencing.FALSE)
        @Transactional
        public boolean sell() {
            return TransactionSynchronizationManager.isActualTransactionActive()
                    && HeldLock.current().isPresent();
        }
    }

    @Test
    void locksOutsideATransactionWithTheHighestPrecedence() {
        LockedContexts.withLocks()
                .withUserConfiguration(TransactionsFirst.class)
                .withBean(Sales.class)
                .run(context -> assertThat(context.getBean(Sales.class).sell()).isTrue());
    }

    static class ShopWithReports extends Shop {
        @Transactional
        public void report() {}
    }

    @Test
    void keepsItsOrderIfOnlyAMethodWithoutALockHasATransaction() {
        LockedContexts.withLocks()
                .withUserConfiguration(TransactionsFirst.class)
                .withBean(ShopWithReports.class)
                .withBean(
                        Retries.class,
                        () -> new Retries(2147482646),
                        bean -> bean.setRole(BeanDefinition.ROLE_INFRASTRUCTURE))
                .run(context -> assertThat(tokensOfTwoTries(context.getBean(Shop.class)))
                        .hasSize(2)
                        .doesNotHaveDuplicates());
    }

    @Test
    void keepsItsOrderInABeanWithoutTransactions() {
        lazyShop(2147482646)
                .withUserConfiguration(TransactionsFirst.class)
                .run(context -> assertThat(tokensOfTwoTries(context.getBean(Shop.class)))
                        .hasSize(2)
                        .doesNotHaveDuplicates());
    }
}
