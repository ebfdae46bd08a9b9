package io.reactivelock.spring.fenced;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.Fenced;
import io.reactivelock.spring.fenced.DatabaseClientPostProcessor.TranslatingClient;
import io.reactivelock.spring.internal.pools.ConnectionFactoryPostProcessor;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.config.RuntimeBeanReference;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.r2dbc.autoconfigure.DataR2dbcAutoConfiguration;
import org.springframework.boot.r2dbc.autoconfigure.R2dbcTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.core.R2dbcEntityTemplate;
import org.springframework.data.r2dbc.repository.Query;
import org.springframework.data.r2dbc.repository.support.R2dbcRepositoryFactoryBean;
import org.springframework.data.repository.Repository;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import reactor.core.publisher.Mono;

/** Checks which fencing beans are configured, and which mistakes fail the startup. No test here connects. */
class FencedConditionsTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    FencedAutoConfiguration.class, R2dbcTransactionManagerAutoConfiguration.class))
            .withUserConfiguration(Connections.class);

    private final ApplicationContextRunner guarded =
            runner.withBean(R2dbcFencingGuard.class, () -> R2dbcFencingGuard.create(Connections.FACTORY));

    @Test
    void fencesRepositoriesAndKeepsBootsTransactionManagerByDefault() {
        guarded.run(context -> {
            assertThat(context)
                    .hasSingleBean(FencedRepositoryPostProcessor.class)
                    .hasSingleBean(DatabaseClientPostProcessor.class);
            assertThat(context.getBean(ReactiveTransactionManager.class))
                    .isExactlyInstanceOf(R2dbcTransactionManager.class);
            assertThat(context.getBean(DatabaseClient.class)).isInstanceOf(TranslatingClient.class);
        });
    }

    @Test
    void registersNothingWhenLocksAreDisabled() {
        guarded.withPropertyValues("reactive-lock.enabled=false").run(context -> {
            assertThat(context)
                    .doesNotHaveBean(FencedRepositoryPostProcessor.class)
                    .doesNotHaveBean(DatabaseClientPostProcessor.class);
        });
    }

    @Test
    void backsOffWithoutTheGuardOnTheClassPath() {
        runner.withClassLoader(new FilteredClassLoader("io.reactivelock.fencing.r2dbc"))
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(FencedAutoConfiguration.class));
    }

    @Test
    void backsOffWithoutSpringR2dbc() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(FencedAutoConfiguration.class))
                .withClassLoader(new FilteredClassLoader("org.springframework.r2dbc"))
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(FencedAutoConfiguration.class));
    }

    @Test
    void fencesPoolsWithoutSpringData() {
        guarded.withClassLoader(new FilteredClassLoader("org.springframework.data"))
                .run(context -> {
                    assertThat(context).hasNotFailed().doesNotHaveBean("reactiveLockFencedRepositories");
                    assertThat(context).hasSingleBean(ConnectionFactoryPostProcessor.class);
                });
    }

    @Test
    void aFencedRepositoryNeedsAGuard() {
        assertStartupFails(runner, Reactive.class, "Reactive is @Fenced, which needs a bean of type R2dbcFencingGuard");
    }

    @Test
    void rejectsANonReactiveMethodAtStartup() {
        assertStartupFails(guarded, Blocking.class, "Blocking.saveNow is @Fenced and must return a Mono");
    }

    @Test
    void rejectsAnInvalidExpressionAtStartup() {
        assertStartupFails(guarded, BadExpression.class, "BadExpression.save: \"'item:' +\" is not a valid expression");
    }

    @Test
    void rejectsAResourceWithoutAnExpressionAtStartup() {
        assertStartupFails(guarded, NotComputed.class, "write a computed name as in \"item:#{#sku}\"");
    }

    @Test
    void rejectsFencedOnABeanThatIsNotARepository() {
        guarded.withBean(Service.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("but was found on " + Service.class.getName()));
    }

    private static void assertStartupFails(
            ApplicationContextRunner runner, Class<? extends Repository<?, ?>> type, String message) {
        runner.withConfiguration(AutoConfigurations.of(DataR2dbcAutoConfiguration.class))
                .withBean("repository", R2dbcRepositoryFactoryBean.class, type)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(beans -> beans.getBeanDefinition("repository")
                                .getPropertyValues()
                                .add("entityOperations", new RuntimeBeanReference(R2dbcEntityTemplate.class))))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Configuration(proxyBeanMethods = false)
    static class Connections {
        static final ConnectionFactory FACTORY =
                ConnectionFactories.get("r2dbc:postgresql://nobody@localhost:1/nothing");

        @Bean
        ConnectionFactory connectionFactory() {
            return FACTORY;
        }

        @Bean
        DatabaseClient databaseClient(ConnectionFactory connections) {
            return DatabaseClient.create(connections);
        }
    }

    record Thing(@Id String id) {}

    @Fenced
    interface Reactive extends Repository<Thing, String> {
        Mono<Thing> save(Thing thing);
    }

    @Fenced
    interface Blocking extends Repository<Thing, String> {
        @Query("SELECT 1")
        List<Thing> saveNow();
    }

    @Fenced(resource = "'item:' +")
    interface BadExpression extends Repository<Thing, String> {
        Mono<Thing> save(Thing thing);
    }

    @Fenced(resource = "item:{id}")
    interface NotComputed extends Repository<Thing, String> {
        Mono<Thing> save(Thing thing);
    }

    @Fenced
    static class Service {}
}
