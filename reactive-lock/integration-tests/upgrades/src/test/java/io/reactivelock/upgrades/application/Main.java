package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.LockBackend;
import java.io.IOException;
import java.util.List;

/** Runs an application. The arguments are the task, the class and the address. */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) {
        try {
            Application application = Application.open(
                    Class.forName(arguments[1]).asSubclass(Application.class),
                    List.of(arguments).subList(2, arguments.length));
            application.createSchema();
            switch (arguments[0]) {
                case "start" -> {}
                case "record" -> record(application);
                case "job" -> DailyJob.failOnce(application);
                case "count" -> count(application);
                default -> throw new IllegalArgumentException("No task " + arguments[0]);
            }
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        // Closing the application could free the locks that the state must contain.
        System.exit(0);
    }

    private static void record(Application application) {
        LockBackend backend = application.backend();
        Scenario.writeLocks(backend, application.leaseTime());
        backend.notes().ifPresent(notes -> {
            await(notes.write(Scenario.HELD, Scenario.TOKEN, Scenario.NOTE, Scenario.DAY));
            Scenario.report("notes");
        });
        backend.permits().ifPresent(permits -> {
            take(permits, Scenario.SINGLE_PERMITS, Scenario.SINGLE_PERMIT_HOLDER, 2, 0);
            take(permits, Scenario.SHARED_PERMITS, Scenario.HOLDER, 1, 0);
            take(permits, Scenario.SHARED_PERMITS, Scenario.RAISED_HOLDER, 1, Scenario.TOKEN - 1);
            Scenario.report("permits");
        });
        if (application instanceof GuardedApplication guarded) {
            guarded.writeFences();
            Scenario.report("fences");
        }
        Operator.record(application);
        if (application instanceof SqlApplication sql) {
            Payments.record(sql);
        }
        if (backend.notes().isPresent()) {
            DailyJob.record(application);
            MonitoredJobs.record(application);
        }
    }

    private static void take(LockBackend permits, String name, Holder holder, int count, long tokenAbove) {
        Scenario.acquire(permits, new AcquireCommand(name, holder, Scenario.DAY, tokenAbove, 1, new Permits(count, 3)));
    }

    private static void count(Application application) throws IOException, InterruptedException {
        Counting.run(application.backend(), token -> {
            if (application instanceof GuardedApplication guarded) {
                await(guarded.guard().advance(Scenario.RESOURCE, token).then(guarded.write(token)));
            }
        });
    }
}
