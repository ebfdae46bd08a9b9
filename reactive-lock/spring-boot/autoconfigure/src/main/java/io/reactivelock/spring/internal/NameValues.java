package io.reactivelock.spring.internal;

import io.reactivelock.shared.internal.framework.LockKeys;
import java.lang.reflect.Modifier;
import java.util.Calendar;
import java.util.Date;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.spel.SpelEvaluationException;
import org.springframework.expression.spel.SpelMessage;
import org.springframework.expression.spel.support.StandardTypeConverter;
import org.springframework.util.ClassUtils;

/**
 * Converts the values from which {@code @Locked} and {@code @Fenced} compute their names. It accepts the
 * {@link LockKeys}, and the types that Spring converts to a string, such as a class with a public constructor for one.
 * There is no other fallback to {@code toString}, whose result may differ between two objects for the same ID.
 */
public class NameValues implements TypeConverter {
    private static final TypeConverter STANDARD = new StandardTypeConverter();
    private static final TypeDescriptor STRING = TypeDescriptor.valueOf(String.class);

    /** These subclasses of {@link Date} stand for a local date or time. */
    private static final Set<String> LOCAL_DATES = Set.of("java.sql.Date", "java.sql.Time");

    private static final ClassValue<Boolean> HAS_VARYING_TEXT = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return dependsOnTimeZone(type) || showsIdentity(type);
        }
    };

    /** Claims a type whose text varies in order to reject it, because {@code +} would call {@code toString} instead. */
    @Override
    public boolean canConvert(@Nullable TypeDescriptor source, TypeDescriptor target) {
        return STANDARD.canConvert(source, target)
                || (source != null && target.getType() == String.class && HAS_VARYING_TEXT.get(source.getType()));
    }

    @Override
    public @Nullable Object convertValue(
            @Nullable Object value, @Nullable TypeDescriptor source, TypeDescriptor target) {
        if (value != null && target.getType() == String.class) {
            if (LockKeys.isKey(value.getClass())) {
                return LockKeys.text(value);
            }
            if (HAS_VARYING_TEXT.get(value.getClass())) {
                TypeDescriptor actual = TypeDescriptor.forObject(value);
                throw new SpelEvaluationException(
                        new ConverterNotFoundException(actual, target),
                        SpelMessage.TYPE_CONVERSION_ERROR,
                        String.valueOf(actual),
                        target);
            }
        }
        return STANDARD.convertValue(value, source, target);
    }

    /** Returns whether the text of a declared type differs between instances, so that not even {@code +} accepts it. */
    public static boolean hasVaryingText(Class<?> declared) {
        return dependsOnTimeZone(declared) || (Modifier.isFinal(declared.getModifiers()) && showsIdentity(declared));
    }

    /** Returns whether no value of a declared type has a text. A subclass may have one that its superclass lacks. */
    public static boolean lacksText(Class<?> declared) {
        return hasVaryingText(declared)
                || (Modifier.isFinal(declared.getModifiers())
                        && !LockKeys.isKey(declared)
                        && !STANDARD.canConvert(TypeDescriptor.valueOf(declared), STRING));
    }

    private static boolean dependsOnTimeZone(Class<?> type) {
        return Calendar.class.isAssignableFrom(type)
                || (Date.class.isAssignableFrom(type) && !LOCAL_DATES.contains(type.getName()));
    }

    /** Returns whether {@code toString} shows the identity hash code. Spring converts an array by its elements. */
    private static boolean showsIdentity(Class<?> type) {
        return !type.isPrimitive()
                && !type.isArray()
                && !type.isInterface()
                && Stream.of("toString", "hashCode")
                        .allMatch(name -> ClassUtils.getMethod(type, name).getDeclaringClass() == Object.class);
    }

    /** Returns the reason and the suggested fix for a type without a text. */
    public static String explain(Class<?> type) {
        return "a value of type " + type.getTypeName() + " has no fixed text; "
                + (dependsOnTimeZone(type)
                        ? "it depends on the time zone, so pass a LocalDate or an Instant, as in #{#date.toInstant()}"
                        : "name its fields, as in #{#id.value}, or as in #{#ids.![value]} for a collection");
    }

    /** Explains why a value cannot be converted to a string. Returns empty for any other failure. */
    public static Optional<String> withoutText(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConverterNotFoundException missing
                    && missing.getTargetType().getType() == String.class) {
                return Optional.ofNullable(missing.getSourceType()).map(source -> explain(source.getType()));
            }
        }
        return Optional.empty();
    }
}
