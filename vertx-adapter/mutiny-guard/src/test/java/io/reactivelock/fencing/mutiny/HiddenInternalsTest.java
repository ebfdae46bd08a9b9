package io.reactivelock.fencing.mutiny;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.fencing.mutiny.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LogCapture;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Vertx;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The lock client beside libraries whose internals have moved. This module has Hibernate Reactive for it. */
@ChangesJvm("the loggers")
class HiddenInternalsTest {
    private static final String CONTEXTS = "io\\.vertx\\.core\\..*\\.ContextInternal";

    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final Vertx vertx = Vertx.vertx();
    private final LockClient client = LockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {

        client.close().block(PATIENCE);
        await(Uni.createFrom().completionStage(vertx.close().toCompletionStage()));
    }

    @Test
    void staysQuietWithTheLibrariesOfThisRun() throws ReflectiveOperationException {
        lockTwiceWithout("nothing");

        assertThat(log.getErrContent()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "org\\.hibernate\\.reactive\\..*\\.VertxContext, Hibernate Reactive hides its sessions",
        ".*\\.UniBlockingAwait, Mutiny hides its blocking calls",
        "io\\.vertx\\..*, cannot see Vert.x"
    })
    void warnsOnceOfACheckThatCannotWork(String hidden, String warning) throws ReflectiveOperationException {
        lockTwiceWithout(hidden);

        assertThat(log.getErrContent()).containsOnlyOnce(warning);
    }

    @Test
    void failsAtTheStartIfVertxHidesTheTransactionsOfHibernate() {
        assertThatIllegalStateException()
                .isThrownBy(() -> new HidingLoader(CONTEXTS).call(MutinyLockClient.class, null, "create", client))
                .withMessageContaining("use Vert.x 4.5 or 5");
    }

    @Test
    void needsNoInternalsOfVertxWithoutHibernate() throws ReflectiveOperationException {
        lockTwiceWithout(CONTEXTS + "|org\\.hibernate\\..*");

        assertThat(log.getErrContent()).isEmpty();
    }

    private void lockTwiceWithout(String hidden) throws ReflectiveOperationException {
        HidingLoader loader = new HidingLoader(hidden);
        Function<Object, Uni<String>> work = lease -> Uni.createFrom().item("locked");
        for (int i = 0; i < 2; i++) {
            Object locks = loader.call(MutinyLockClient.class, null, "create", client);
            Uni<?> lock = (Uni<?>) loader.call(
                    MutinyLockClient.class,
                    locks,
                    "withLock",
                    LockRequest.of("a").waitTime(PATIENCE),
                    work);
            Object item = await(lock.runSubscriptionOn(task -> vertx.runOnContext(nothing -> task.run())));

            assertThat(item).isEqualTo("locked");
        }
    }
}
