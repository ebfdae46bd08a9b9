package io.reactivelock.spring.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuardException;
import java.io.EOFException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

class ProblemResolverTest {
    private final WebApplicationContextRunner application = new WebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ReactiveLockWebMvcAutoConfiguration.class))
            .withUserConfiguration(Mvc.class);

    @Configuration(proxyBeanMethods = false)
    @EnableWebMvc
    @Import({Shop.class, HandlingShop.class})
    static class Mvc {}

    @RestController
    static class Shop {
        @GetMapping("/busy")
        String busy() {
            throw new LockTimeoutException("secret", Duration.ZERO, null);
        }

        @GetMapping("/long")
        String tooLong() {
            return LockRequest.of("secret".repeat(100)).name();
        }

        @GetMapping("/restart")
        String restart() {
            throw new LockBackendException(
                    "secret", LockBackendException.Kind.TRANSIENT, "no reply", new EOFException());
        }

        @GetMapping("/unknown")
        String unknown() {
            Throwable guard = new FencingGuardException(FencingGuardException.Kind.UNKNOWN, "secret", null);
            throw new DataAccessResourceFailureException("commit", new SQLException(guard));
        }
    }

    @RestController
    static class HandlingShop {
        @GetMapping("/handled")
        String busy() {
            throw new LockTimeoutException("secret", Duration.ZERO, null);
        }

        @ExceptionHandler(LockTimeoutException.class)
        String handle() {
            return "own";
        }
    }

    @Test
    void answersWithProblemDetailsUnlessTheApplicationHandlesTheException() {
        application.run(context -> {
            MockMvc mvc = MockMvcBuilders.webAppContextSetup(context).build();
            MockHttpServletResponse busy = send(mvc, "/busy");

            assertThat(busy.getStatus()).isEqualTo(503);
            assertThat(busy.getHeader("Retry-After")).isEqualTo("1");
            assertThat(busy.getContentType()).isEqualTo("application/problem+json");
            assertThat(busy.getContentAsString())
                    .contains("urn:reactive-lock:busy")
                    .doesNotContain("secret");
            assertThat(send(mvc, "/unknown").getContentAsString()).contains("urn:reactive-lock:outcome-unknown");
            assertThat(send(mvc, "/handled").getContentAsString()).isEqualTo("own");
        });
    }

    @Test
    void answersAKeyThatCannotBeALockNameWithBadRequest() {
        application.run(context -> {
            MockHttpServletResponse response =
                    send(MockMvcBuilders.webAppContextSetup(context).build(), "/long");

            assertThat(response.getStatus()).isEqualTo(400);
            assertThat(response.getContentAsString())
                    .contains("urn:reactive-lock:invalid-key")
                    .doesNotContain("secret");
        });
    }

    @Test
    void doesNotMistakeABrokenStoreConnectionForADisconnectedClient() {
        application.run(context -> {
            MockHttpServletResponse response =
                    send(MockMvcBuilders.webAppContextSetup(context).build(), "/restart");

            assertThat(response.getStatus()).isEqualTo(503);
            assertThat(response.getContentAsString()).contains("urn:reactive-lock:locks-unavailable");
        });
    }

    @Test
    void leavesTheExceptionToAResolverThatTheApplicationAppends() {
        application.withBean(AppendingConfigurer.class).run(context -> {
            MockMvc mvc = MockMvcBuilders.webAppContextSetup(context).build();

            assertThat(send(mvc, "/busy").getStatus()).isEqualTo(423);
            assertThat(send(mvc, "/restart").getStatus()).isEqualTo(423);
        });
    }

    static class AppendingConfigurer implements WebMvcConfigurer {
        @Override
        public void extendHandlerExceptionResolvers(List<HandlerExceptionResolver> resolvers) {
            resolvers.add((request, response, handler, failure) -> {
                response.setStatus(423);
                return new ModelAndView();
            });
        }
    }

    private static MockHttpServletResponse send(MockMvc mvc, String path) throws Exception {
        return mvc.perform(get(path)).andReturn().getResponse();
    }
}
