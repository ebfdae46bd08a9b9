package io.reactivelock.spring.internal;

import java.util.Optional;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.convert.TypeDescriptor;

/** Messages about the values from which {@code @Locked} and {@code @Fenced} compute their names. */
public final class NameValues {
    private NameValues() {}

    /**
     * Explains why a value cannot be converted to a string. There is deliberately no fallback to {@code toString},
     * whose result may differ between two objects that represent the same id.
     *
     * @return the reason and the suggested fix, or empty for any other failure
     */
    public static Optional<String> withoutText(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConverterNotFoundException missing
                    && missing.getTargetType().getType() == String.class) {
                TypeDescriptor source = missing.getSourceType();
                return Optional.ofNullable(source)
                        .map(type -> "a value of type " + type + " has no fixed text; name its fields, as in"
                                + " #{#id.value}, or as in #{#ids.![value]} for a collection");
            }
        }
        return Optional.empty();
    }
}
