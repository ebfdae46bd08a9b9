package io.reactivelock.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.verify;

import io.reactivelock.spring.starter.StarterTest.Checkout;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.test.util.AopTestUtils;
import reactor.core.publisher.Mono;

/** Runs the form that the manual shows for a spy of a locked bean. */
@SpringBootTest(classes = StarterTest.Shop.class, properties = "reactive-lock.store=memory")
class SpyTest {
    @MockitoSpyBean
    @SuppressWarnings("NullAway.Init") // injected
    Checkout spy;

    @Test
    void stubsALockedMethodBehindItsProxy() {
        Checkout target = AopTestUtils.getUltimateTargetObject(spy);
        doReturn(Mono.just(true)).when(target).sell(any(), any());

        assertThat(spy.sell("apple", Mono.just(false)).block(Duration.ofMinutes(2)))
                .isTrue();
        verify(target).sell(any(), any());
    }
}
