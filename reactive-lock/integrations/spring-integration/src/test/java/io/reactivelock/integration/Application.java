package io.reactivelock.integration;

import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.handler.advice.IdempotentReceiverInterceptor;
import org.springframework.integration.handler.advice.LockRequestHandlerAdvice;
import org.springframework.integration.jdbc.metadata.JdbcMetadataStore;
import org.springframework.integration.jdbc.store.JdbcMessageStore;
import org.springframework.integration.selector.MetadataStoreSelector;
import org.springframework.integration.store.MessageGroup;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHandler;

/** A user's flows, which know only Spring's interface of the registry. */
@Configuration(proxyBeanMethods = false)
@EnableIntegration
class Application {
    /** The user's code, and the channels that all instances write to. */
    record Work(
            Predicate<MessageGroup> isComplete, Consumer<Message<?>> pay, QueueChannel out, QueueChannel discarded) {}

    static AnnotationConfigApplicationContext start(LockRegistry<?> registry, DataSource database, Work work) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getBeanFactory().registerSingleton("lockRegistry", registry);
        context.getBeanFactory().registerSingleton("database", database);
        context.getBeanFactory().registerSingleton("work", work);
        context.register(Application.class);
        context.refresh();
        return context;
    }

    @Bean
    JdbcMessageStore messageStore(DataSource database) {
        JdbcMessageStore store = new JdbcMessageStore(database);
        store.addAllowedPatterns("*");
        return store;
    }

    @Bean
    IntegrationFlow parts(LockRegistry<?> registry, JdbcMessageStore store, Work work) {
        return IntegrationFlow.from("parts.in")
                .aggregate(aggregator -> aggregator
                        .messageStore(store)
                        .lockRegistry(registry)
                        .releaseStrategy(work.isComplete()::test)
                        .expireGroupsUponCompletion(true))
                .handle(message -> work.out().send(message))
                .get();
    }

    @Bean
    JdbcMetadataStore metadataStore(DataSource database) {
        return new JdbcMetadataStore(database);
    }

    @Bean
    LockRequestHandlerAdvice oneAtATime(LockRegistry<?> registry) {
        return new LockRequestHandlerAdvice(registry, (Message<?> message) -> message.getPayload());
    }

    @Bean
    IdempotentReceiverInterceptor receiver(JdbcMetadataStore seen, Work work) {
        IdempotentReceiverInterceptor receiver = new IdempotentReceiverInterceptor(
                new MetadataStoreSelector(message -> message.getPayload().toString(), seen));
        receiver.setDiscardChannel(work.discarded());
        return receiver;
    }

    @Bean
    IntegrationFlow payments(LockRequestHandlerAdvice lock, IdempotentReceiverInterceptor receiver, Work work) {
        MessageHandler pay = work.pay()::accept;
        return IntegrationFlow.from("payments.in")
                .handle(pay, endpoint -> endpoint.advice(lock, receiver))
                .get();
    }
}
