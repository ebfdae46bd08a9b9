package io.reactivelock.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.context.ContextRegistry;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.shared.internal.framework.LockProblem;
import io.reactivelock.spring.web.ReactiveLockMdcAutoConfiguration.LeaseMdc;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;

class WebConditionsTest {
    private final ReactiveWebApplicationContextRunner web = new ReactiveWebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    WebFluxAutoConfiguration.class,
                    ReactiveLockWebFluxAutoConfiguration.class,
                    ReactiveLockMdcAutoConfiguration.class));

    @Test
    void enablesProblemDetailsByDefault() {
        web.run(context -> assertThat(context).hasSingleBean(ProblemWriter.class));
    }

    @Test
    void isDisabledByEitherProperty() {
        web.withPropertyValues("reactive-lock.web.problem-details=false")
                .run(context -> assertThat(context).doesNotHaveBean(ReactiveLockWebFluxAutoConfiguration.class));
        web.withPropertyValues("reactive-lock.enabled=false")
                .run(context -> assertThat(context)
                        .doesNotHaveBean(ReactiveLockWebFluxAutoConfiguration.class)
                        .doesNotHaveBean(ReactiveLockMdcAutoConfiguration.class));
    }

    @Test
    void rejectsARetryAfterOfZero() {
        web.withPropertyValues("reactive-lock.web.retry-after=0s")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("reactive-lock.web.retry-after must be more than 0, but was 0ms"));
    }

    @Test
    void backsOffOutsideAWebApplication() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ReactiveLockWebFluxAutoConfiguration.class))
                .run(context -> assertThat(context).doesNotHaveBean(ProblemWriter.class));
    }

    @Test
    void backsOffWithoutWebFlux() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ReactiveLockWebFluxAutoConfiguration.class))
                .withClassLoader(new FilteredClassLoader("org.springframework.web.reactive"))
                .run(context ->
                        assertThat(context).hasNotFailed().doesNotHaveBean(ReactiveLockWebFluxAutoConfiguration.class));
    }

    @Test
    void mapsAClosingClientToARepeatable503() {
        LockProblem problem = Objects.requireNonNull(LockProblem.ofLock(new LockClientDisposedException("item:7")));

        assertThat(problem.status()).isEqualTo(503);
        assertThat(problem.type()).isEqualTo("closing");
        assertThat(problem.isRepeatable()).isTrue();
    }

    @Test
    void registersTheMdcAccessor() {
        web.run(context -> assertThat(ContextRegistry.getInstance().getThreadLocalAccessors())
                .contains(context.getBean(LeaseMdc.class)));
    }

    @Test
    void registersNoMdcAccessorIfDisabledOrUnavailable() {
        web.withPropertyValues("reactive-lock.mdc.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(LeaseMdc.class));
        web.withClassLoader(new FilteredClassLoader("io.micrometer.context"))
                .run(context ->
                        assertThat(context).hasNotFailed().doesNotHaveBean(ReactiveLockMdcAutoConfiguration.class));
    }
}
