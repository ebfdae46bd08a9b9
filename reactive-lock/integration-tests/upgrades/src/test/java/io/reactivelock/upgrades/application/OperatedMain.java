package io.reactivelock.upgrades.application;

/** Like {@link Main}, and also records the data that releases have had since 0e56bb1b. */
public final class OperatedMain {
    private OperatedMain() {}

    public static void main(String[] arguments) {
        Main.run(arguments, OperatedMain::record);
    }

    static void record(Application application) {
        Operator.record(application);
        if (application instanceof SqlApplication sql) {
            Payments.record(sql);
        }
    }
}
