package io.reactivelock.spring.actuate;

import io.reactivelock.operate.ClientInfo;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.operate.LockReporter;
import io.reactivelock.operate.page.LockPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.endpoint.expose.EndpointExposure;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.EndpointAccessResolver;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Auto-configuration of the {@code locks} endpoint's web page, and of the reporter that identifies this client to
 * operators.
 */
@AutoConfiguration(
        after = LocksEndpointAutoConfiguration.class,
        afterName = {
            "io.reactivelock.spring.client.LockOperationsAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration"
        })
@ConditionalOnClass({ConditionalOnAvailableEndpoint.class, LockPage.class})
@ConditionalOnBean(LocksEndpoint.class)
final class LocksPageAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(LockBackend.class)
    @ConditionalOnEnabled("management.endpoint.locks.report-client")
    @Nullable
    LockReporter reactiveLockReporter(ObjectProvider<LockBackend> store, Environment environment) {
        LockBackend backend = store.getIfAvailable(); // null if the database does not support locks
        return backend == null
                ? null
                : LockReporter.create(backend, ClientInfo.ofThisProcess(applicationName(environment)));
    }

    /** Revocation needs a property of its own, because an application may have unrestricted access to all endpoints. */
    @Bean
    @ConditionalOnBean(EndpointAccessResolver.class)
    @ConditionalOnAvailableEndpoint(value = LocksEndpoint.class, exposure = EndpointExposure.WEB)
    @ConditionalOnEnabled("management.endpoint.locks.show-page")
    LocksPage reactiveLockPage(
            ObjectProvider<LockOperations> operations,
            LocksEndpoint endpoint,
            LocksEndpointProperties properties,
            EndpointAccessResolver access,
            Environment environment) {
        LockOperations store = operations.getIfUnique();
        LockPage page =
                store == null ? null : LockPage.create(store, "the lock store of " + applicationName(environment));
        boolean mayRevoke =
                properties.allowRevoke() && access.accessFor(LocksEndpoint.ID, Access.READ_ONLY) == Access.UNRESTRICTED;
        return new LocksPage(page, endpoint, mayRevoke);
    }

    private static String applicationName(Environment environment) {
        return environment.getProperty("spring.application.name", "application");
    }
}
