package io.reactivelock.spring.internal.aop;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.LockClient;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.Locked.Mode;
import io.reactivelock.spring.locked.LockedContexts;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import reactor.core.publisher.Mono;

@DisplayName("@Locked with permits or a mode")
class LockedPermitsTest {
    private final ApplicationContextRunner application = LockedContexts.withLocks();

    static class Exports {
        @Locked(name = "export:#{#tenant}", permits = "${exports.limit:3}")
        public <T> Mono<T> export(String tenant, Mono<T> work) {
            return work;
        }

        @Locked(name = "export:#{#tenant}", permits = "#{#limit}")
        public void exportWithin(String tenant, int limit) {}

        @Locked(name = "export:#{#from}", mode = Mode.READ)
        @Locked(name = "export:#{#to}", mode = Mode.WRITE)
        public <T> Mono<T> copy(String from, String to, Mono<T> work) {
            return work;
        }
    }

    /** Emits the permits that the holder of a name has in the store. */
    private static Mono<Integer> permitsOf(ApplicationContext context, String name) {
        return context.getBean(InMemoryLockBackend.class)
                .permits()
                .flatMap(LockBackend::directory)
                .orElseThrow()
                .inspect(name)
                .flatMapIterable(lock -> lock.holds())
                .map(ListedHold::permits)
                .single();
    }

    @Test
    void takesTheLimitFromAProperty() {
        application
                .withPropertyValues("exports.limit=5")
                .withBean(Exports.class)
                .run(context -> {
                    Mono<Integer> held = context.getBean(Exports.class).export("a", permitsOf(context, "export:a"));

                    assertThat(held.block(PATIENCE)).isEqualTo(200_000);
                });
    }

    @Test
    void rejectsACallWhoseLimitIsOutOfRange() {
        application
                .withBean(Exports.class)
                .run(context -> assertThatIllegalArgumentException()
                        .isThrownBy(() -> context.getBean(Exports.class).exportWithin("a", 0))
                        .withMessage("permits must be from 1 to 1000, but was 0"));
    }

    @Test
    @DisplayName("I10: a call that reads and writes one name takes the write lock")
    void takesTheStricterOfTwoLocksWithOneName() {
        application.withBean(Exports.class).run(context -> {
            Mono<Integer> held = context.getBean(Exports.class).copy("a", "a", permitsOf(context, "export:a"));

            assertThat(held.block(PATIENCE)).isEqualTo(1_000_000);
        });
    }

    static class PlainWriter {
        @Locked("export:#{#id}")
        public void delete(String id) {}
    }

    static class NoNumber {
        @Locked(name = "print", permits = "many")
        public void print() {}
    }

    static class UpgradeThroughThis {
        @Locked(name = "prices", mode = Mode.READ)
        public void quote() {
            reprice();
        }

        @Locked(name = "prices", mode = Mode.WRITE)
        public void reprice() {}
    }

    static class LowerLimitThroughThis {
        @Locked(name = "print", permits = "5")
        public void printAll() {
            print();
        }

        @Locked(name = "print", permits = "3")
        public void print() {}
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                Arguments.of(PlainWriter.class, "add mode = WRITE to the plain lock"),
                Arguments.of(NoNumber.class, "permits must be a whole number"),
                Arguments.of(UpgradeThroughThis.class, "quote calls it through 'this'"),
                Arguments.of(LowerLimitThroughThis.class, "printAll calls it through 'this'"));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    @DisplayName("I9: startup fails for a method that would not exclude what it declares")
    void failsStartup(Class<?> bean, String message) {
        application
                .withBean(Exports.class)
                .withBean(bean)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    static class Correct {
        @Locked("export:#{#tenant}:settings")
        public void otherName(String tenant) {}

        @Locked("#{#name}")
        public void anyLock(String name) {}

        @Locked(name = "#{#name}", permits = "2")
        public void anyPermit(String name) {}

        @Locked(name = "prices", mode = Mode.WRITE)
        public void reprice() {
            quote();
        }

        @Locked(name = "prices", mode = Mode.READ)
        public void quote() {}
    }

    @Test
    void acceptsOtherNamesAndAWriterThatReadsThroughThis() {
        application
                .withBean(Exports.class)
                .withBean(Correct.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void failsStartupIfTheStoreHasNoPermits() {
        LockBackend onlyLocks = new DelegatingLockBackend(InMemoryLockBackend.create()) {
            @Override
            public Optional<LockBackend> permits() {
                return Optional.empty();
            }
        };

        LockedContexts.withoutLocks()
                .withBean(LockClient.class, () -> LockClient.create(onlyLocks))
                .withBean(Exports.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("permits and mode need a lock store with permits"));
    }
}
