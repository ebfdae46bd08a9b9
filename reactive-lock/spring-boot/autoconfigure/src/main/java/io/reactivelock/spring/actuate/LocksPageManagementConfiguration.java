package io.reactivelock.spring.actuate;

import io.reactivelock.operate.page.LockPage;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.reactive.DispatcherHandler;
import org.springframework.web.servlet.DispatcherServlet;

/** The page's handler mapping. It is in the management context, so a management port keeps it off the main port. */
@ManagementContextConfiguration(proxyBeanMethods = false)
@ConditionalOnClass(LockPage.class)
final class LocksPageManagementConfiguration {
    private LocksPageManagementConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnClass(DispatcherHandler.class)
    @ConditionalOnBean({LocksPage.class, PathMappedEndpoints.class})
    static class OnWebFlux {
        @Bean
        ReactivePageMapping reactiveLockPageMapping(LocksPage page, PathMappedEndpoints endpoints) {
            return new ReactivePageMapping(page, endpoints.getPath(LocksEndpoint.ID));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(DispatcherServlet.class)
    @ConditionalOnBean({LocksPage.class, PathMappedEndpoints.class})
    static class OnMvc {
        @Bean
        ServletPageMapping reactiveLockPageMapping(LocksPage page, PathMappedEndpoints endpoints) {
            return new ServletPageMapping(page, endpoints.getPath(LocksEndpoint.ID));
        }
    }
}
