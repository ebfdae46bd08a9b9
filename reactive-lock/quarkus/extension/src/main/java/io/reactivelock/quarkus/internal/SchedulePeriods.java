package io.reactivelock.quarkus.internal;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import io.quarkus.runtime.LaunchMode;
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
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads {@code @Scheduled} with the scheduler's own parsers, so that the periods agree with its triggers. */
final class SchedulePeriods {
    private static final Set<String> FALSE = Set.of("false", "no", "n", "off", "0");

    private SchedulePeriods() {}

    /** Returns whether each instance triggers the method at the same times. A clustered Quartz triggers only one. */
    static boolean hasCronOnEachInstance(Method method, Settings settings) {
        return FALSE.contains(settings.get("quarkus.quartz.clustered", "false").toLowerCase(Locale.ROOT))
                && Stream.of(method.getAnnotationsByType(Scheduled.class))
                        .map(trigger -> SchedulerUtils.lookUpPropertyValue(trigger.cron()))
                        .anyMatch(cron -> !cron.isEmpty() && !SchedulerUtils.isOff(cron));
    }

    /**
     * Returns null if the schedule is turned off, or the whole scheduler in test or dev mode. In production, an instance
     * without a scheduler keeps the periods, because its direct calls must not repeat another instance's run.
     */
    static @Nullable Periods of(Method method, Settings settings) {
        String enabled = settings.get("quarkus.scheduler.enabled", "true").toLowerCase(Locale.ROOT);
        if (LaunchMode.current().isDevOrTest() && FALSE.contains(enabled)) {
            return null;
        }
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
