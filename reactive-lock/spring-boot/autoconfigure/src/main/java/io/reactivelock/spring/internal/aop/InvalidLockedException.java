package io.reactivelock.spring.internal.aop;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.StartupException;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Thrown for an annotation that is invalid or cannot take effect. Describes the problem and how to fix it. */
public final class InvalidLockedException extends StartupException {
    private static final long serialVersionUID = 1L;

    private InvalidLockedException(String description, String action, @Nullable Throwable cause) {
        super(description + ". " + action, description, action, cause);
    }

    public static InvalidLockedException of(
            MergedAnnotation<Locked> annotation, Method method, RuntimeException cause, String action) {
        return new InvalidLockedException(location(annotation, method) + cause.getMessage(), action, cause);
    }

    public static InvalidLockedException of(
            MergedAnnotation<?> annotation, Method method, String problem, String action) {
        return new InvalidLockedException(location(annotation, method) + problem, action, null);
    }

    /** {@return the message prefix that names the annotation and its method} */
    public static String location(MergedAnnotation<?> annotation, Method method) {
        return "@" + annotation.getType().getSimpleName() + "(\""
                + StringUtils.truncate(annotation.getString("value"), 200) + "\") on "
                + ClassUtils.getQualifiedMethodName(method) + ": ";
    }
}
