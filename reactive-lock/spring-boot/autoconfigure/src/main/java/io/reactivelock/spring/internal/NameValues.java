package io.reactivelock.spring.internal;

import java.util.Optional;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.convert.TypeDescriptor;

/** Messages about the values from which {@code @Locked} and {@code @Fenced} compute their names. */
public final class NameValues {
    private NameValues() {}

    /**
     * Explains a failure to turn a value into text. Spring is right to refuse, because the {@code toString} of an
     * arbitrary class may differ between two objects for the same id.
     *
     * @return the reason and the remedy, or empty for any other failure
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
