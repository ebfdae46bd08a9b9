package io.reactivelock.quarkus.internal;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import io.quarkus.scheduler.Scheduled;
import io.quarkus.scheduler.common.runtime.util.SchedulerUtils;
import io.reactivelock.recipes.internal.CronPeriods;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.Periods;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Locale;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Reads {@code @Scheduled} with the scheduler's own parsers, so that the periods agree with its triggers. */
final class SchedulePeriods {
    private SchedulePeriods() {}

    /** Returns null if the schedule is turned off. */
    static @Nullable Periods of(Method method, Settings settings) {
        Scheduled trigger = method.getAnnotation(Scheduled.class);
        String cron = SchedulerUtils.lookUpPropertyValue(trigger.cron());
        if (cron.isEmpty()) {
            OptionalLong millis = SchedulerUtils.parseEveryAsMillis(trigger);
            return millis.isPresent() ? new FixedPeriods(Duration.ofMillis(millis.getAsLong())) : null;
        }
        if (SchedulerUtils.isOff(cron)) {
            return null;
        }
        CronType type = CronType.valueOf(
                settings.get("quarkus.scheduler.cron-type", "quartz").toUpperCase(Locale.ROOT));
        ExecutionTime times =
                ExecutionTime.forCron(new CronParser(CronDefinitionBuilder.instanceDefinitionFor(type)).parse(cron));
        ZoneId zone = SchedulerUtils.parseCronTimeZone(trigger);
        return new CronPeriods(
                cron,
                time -> times.nextExecution(time.withNano(0)).orElse(null),
                zone == null ? ZoneId::systemDefault : () -> zone);
    }
}
