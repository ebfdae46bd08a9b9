package io.reactivelock.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import reactor.core.scheduler.Scheduler;

/** A readable log of one history. It records events only if it will be printed. */
final class Timeline {
    private final boolean kept;
    private final Scheduler trueTime;
    private final List<String> lines = new ArrayList<>();

    Timeline(boolean kept, Scheduler trueTime) {
        this.kept = kept;
        this.trueTime = trueTime;
    }

    void add(String actor, Supplier<String> event) {
        if (kept) {
            lines.add("%8.3f s  %-9s %s".formatted(trueTime.now(TimeUnit.MILLISECONDS) / 1e3, actor, event.get()));
        }
    }

    List<String> lines() {
        return lines;
    }

    @Override
    public String toString() {
        return String.join("\n", lines);
    }
}
