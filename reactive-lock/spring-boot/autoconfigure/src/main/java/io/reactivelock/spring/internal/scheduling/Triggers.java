package io.reactivelock.spring.internal.scheduling;

import io.reactivelock.recipes.internal.CronPeriods;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.Periods;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;

/** Reads the {@link Scheduled} annotations of a method as Spring's scheduler does. */
public final class Triggers {
    private Triggers() {}

    public static Set<Scheduled> of(Method method) {
        return AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class);
    }

    public static boolean isDisabled(Scheduled trigger, ConfigurableBeanFactory beans) {
        return resolve(trigger.cron(), beans).equals(Scheduled.CRON_DISABLED);
    }

    static boolean hasEnabledCron(Method method, ConfigurableBeanFactory beans) {
        return of(method).stream()
                .anyMatch(trigger -> !resolve(trigger.cron(), beans).isBlank() && !isDisabled(trigger, beans));
    }

    /**
     * Returns the periods of a trigger, or null if it is disabled.
     *
     * @throws IllegalArgumentException if it has no periods
     */
    static @Nullable Periods periods(Scheduled trigger, ConfigurableBeanFactory beans, CronZoneResolver zones) {
        String cron = resolve(trigger.cron(), beans);
        if (cron.equals(Scheduled.CRON_DISABLED)) {
            return null;
        }
        if (!cron.isBlank()) {
            String zone = resolve(trigger.zone(), beans);
            String scheduler = resolve(trigger.scheduler(), beans);
            return new CronPeriods(
                    cron,
                    CronExpression.parse(cron)::next,
                    zone.isBlank() ? () -> zones.of(scheduler) : StringUtils.parseTimeZoneString(zone)::toZoneId);
        }
        if (trigger.fixedRate() >= 0) {
            return new FixedPeriods(
                    Duration.of(trigger.fixedRate(), trigger.timeUnit().toChronoUnit()));
        }
        String rate = resolve(trigger.fixedRateString(), beans);
        if (rate.isBlank()) {
            throw new IllegalArgumentException("oncePerPeriod needs @Scheduled with cron or fixedRate, because"
                    + " fixedDelay and one-time tasks have no periods that all instances share");
        }
        DurationFormat.Unit unit =
                DurationFormat.Unit.fromChronoUnit(trigger.timeUnit().toChronoUnit());
        return new FixedPeriods(DurationFormatterUtils.detectAndParse(rate, unit));
    }

    /** Resolves the placeholders and expressions in an attribute. */
    static String resolve(String attribute, ConfigurableBeanFactory beans) {
        return Objects.requireNonNullElse(new EmbeddedValueResolver(beans).resolveStringValue(attribute), "");
    }
}
