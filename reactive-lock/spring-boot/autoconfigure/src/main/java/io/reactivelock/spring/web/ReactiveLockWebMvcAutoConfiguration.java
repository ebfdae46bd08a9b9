package io.reactivelock.spring.web;

import io.reactivelock.spring.internal.ConditionalOnEnabled;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/** Auto-configuration that gives Spring MVC the same problem details as WebFlux. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration",
            "org.springframework.boot.autoconfigure.web.servlet.WebMvcAutoConfiguration"
        })
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass(DispatcherServlet.class)
@ConditionalOnEnabled({"reactive-lock.enabled", "reactive-lock.web.problem-details"})
@EnableConfigurationProperties(LockWebProperties.class)
final class ReactiveLockWebMvcAutoConfiguration {
    @Bean
    @ConditionalOnBean(RequestMappingHandlerAdapter.class)
    ProblemResolver reactiveLockProblemResolver(
            LockWebProperties properties, ObjectProvider<RequestMappingHandlerAdapter> controllers) {
        return new ProblemResolver(
                properties,
                () -> controllers
                        .orderedStream()
                        .flatMap(adapter -> adapter.getMessageConverters().stream())
                        .toList());
    }
}
