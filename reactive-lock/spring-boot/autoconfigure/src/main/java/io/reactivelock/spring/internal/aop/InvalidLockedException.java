package io.reactivelock.spring.internal.aop;

import io.reactivelock.spring.Locked;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Thrown for an annotation that is invalid or cannot take effect. Describes the problem and how to fix it. */
public final class InvalidLockedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String description;
    private final String action;

    private InvalidLockedException(String description, String action, @Nullable Throwable cause) {
        super(description + ". " + action, cause);
        this.description = description;
        this.action = action;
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

    public String action() {
        return action;
    }

    /** Presents the exception in Spring Boot's startup failure report. */
    static final class Analyzer extends AbstractFailureAnalyzer<InvalidLockedException> {
        @Override
        protected FailureAnalysis analyze(Throwable rootFailure, InvalidLockedException cause) {
            return new FailureAnalysis(cause.description, cause.action(), cause);
        }
    }
}
