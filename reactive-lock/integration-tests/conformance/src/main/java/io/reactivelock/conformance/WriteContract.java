package io.reactivelock.conformance;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.ResourceLockTarget;
import org.junit.jupiter.params.Parameter;

/** The scenarios of a locked write. On PostgreSQL, those with a fixture of their own may run concurrently. */
@ResourceLock(value = FencingScenarios.DATABASE, mode = ResourceAccessMode.READ, target = ResourceLockTarget.CHILDREN)
public abstract class WriteContract
        implements FencingScenarios, SeveralLocksScenarios, PermitScenarios, TransactionScenarios, FaultScenarios {
    @Parameter
    private @Nullable EntryPoint entryPoint;

    private @Nullable Scene scene;

    /** Returns the argument of a parameterized class. Any other test class overrides this. */
    protected EntryPoint entryPoint() {
        return requireNonNull(entryPoint);
    }

    /** Returns a new fixture on the server that the test class names with {@link On}. */
    protected Fixture fixture() {
        return Fixture.on(getClass().getAnnotation(On.class).value());
    }

    /** Starts the application for one scenario, with a pool of {@link Environment#POOL_SIZE} connections. */
    protected abstract Subject open(Environment environment);

    @BeforeEach
    public void openScene(TestInfo test) {
        scene = new Scene(fixture(), new Expectations(entryPoint(), test), this::open);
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
