package io.reactivelock.conformance;

import static java.util.Objects.requireNonNull;

import io.reactivelock.testservers.PgBouncerExtension;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.ResourceLockTarget;
import org.junit.jupiter.params.Parameter;

/** Runs the scenarios of a lock inside a transaction behind PgBouncer, for the entry point of a parameterized class. */
@ExtendWith(PgBouncerExtension.class)
@ResourceLock(value = FencingScenarios.DATABASE, mode = ResourceAccessMode.READ, target = ResourceLockTarget.CHILDREN)
public abstract class PgBouncerContract implements JoiningScenarios {
    @Parameter
    private @Nullable EntryPoint entryPoint;

    private @Nullable Scene scene;

    /** Starts the application for one scenario. */
    protected abstract Subject open(EntryPoint of, Environment environment);

    @BeforeEach
    public void openScene(TestInfo test) {
        EntryPoint of = requireNonNull(entryPoint);
        scene = new Scene(Fixture.behindPgBouncer(), new Expectations(of, test), environment -> open(of, environment));
    }

    @AfterEach
    public void closeScene() {
        if (scene != null) {
            scene.close();
        }
    }

    @Override
    public Scene scene() {
        return requireNonNull(scene);
    }
}
