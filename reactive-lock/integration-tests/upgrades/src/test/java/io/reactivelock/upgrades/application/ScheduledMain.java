package io.reactivelock.upgrades.application;

/** Like {@link OperatedMain}, and also records the job periods that releases have had since 79076176. */
public final class ScheduledMain {
    private ScheduledMain() {}

    public static void main(String[] arguments) {
        Main.run(arguments, ScheduledMain::record);
    }

    static void record(Application application) {
        OperatedMain.record(application);
        if (application.backend().notes().isPresent()) {
            DailyJob.record(application);
        }
    }
}
