package io.reactivelock.sql.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@ChangesJvm("the schedulers")
class IdleConnectionValidatorTest {

    private final VirtualTimeScheduler time = VirtualTimeScheduler.getOrSet();
    private final AtomicInteger tests = new AtomicInteger();

    @Test
    void testsSilentConnectionsSideBySideUntilOneAnswers() { // G14
        IdleConnectionValidator validator = new IdleConnectionValidator(
                borrowed -> (tests.incrementAndGet() <= 9 ? Mono.never() : Mono.just("answer")).doFirst(borrowed));

        validator.start();
        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(tests).hasValue(10);
        time.advanceTimeBy(Duration.ofMinutes(1));

        assertThat(tests).hasValue(10);
    }

    @Test
    void aQuickAnswerEndsOnlyTheSeriesOfItsGroup() { // G14
        IdleConnectionValidator.Test healthy = borrowed -> Mono.just("answer").doFirst(borrowed);
        IdleConnectionValidator.Test silent =
                borrowed -> (tests.incrementAndGet() <= 3 ? Mono.never() : Mono.just("answer")).doFirst(borrowed);

        new IdleConnectionValidator(() -> List.of(healthy, silent)).start();
        time.advanceTimeBy(Duration.ofMinutes(1));

        assertThat(tests).hasValue(4);
    }

    @Test
    void addsOnlyOneWaiterToAnExhaustedPool() { // G14
        IdleConnectionValidator validator =
                new IdleConnectionValidator(borrowed -> Mono.never().doFirst(tests::incrementAndGet));

        validator.start();
        validator.start();
        time.advanceTimeBy(Duration.ofMinutes(1));

        assertThat(tests).hasValue(1);
    }
}
