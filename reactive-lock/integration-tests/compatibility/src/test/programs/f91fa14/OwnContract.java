import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.*;
import java.io.PrintWriter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.*;
import org.junit.platform.launcher.listeners.*;
import reactor.test.scheduler.VirtualTimeScheduler;

/** A user's contract test without another(). */
public class OwnContract implements LockBackendContract {
    private final VirtualTimeScheduler scheduler = VirtualTimeScheduler.create();
    private final LockBackend backend = InMemoryLockBackend.create(scheduler);

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public ContractTime time() {
        return ContractTime.virtual(scheduler);
    }

    public static void main(String[] arguments) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(
                LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(OwnContract.class)).build(),
                listener);
        TestExecutionSummary tests = listener.getSummary();
        tests.printFailuresTo(new PrintWriter(System.out, true));
        System.out.println("ran " + (tests.getTestsSucceededCount() > 10)); // prints ran true
        System.out.println("failures " + tests.getTotalFailureCount()); // prints failures 0
        System.out.println(LONG); // prints PT1M
    }
}
