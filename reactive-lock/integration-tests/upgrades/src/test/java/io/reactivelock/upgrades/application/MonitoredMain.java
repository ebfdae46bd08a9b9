package io.reactivelock.upgrades.application;

/** Like {@link ScheduledMain}, and also records the jobs' success notes that releases have had since 3f4ea31e. */
public final class MonitoredMain {
    private MonitoredMain() {}

    public static void main(String[] arguments) {
        Main.run(arguments, application -> {
            ScheduledMain.record(application);
            if (application.backend().notes().isPresent()) {
                MonitoredJobs.record(application);
            }
        });
    }
}
