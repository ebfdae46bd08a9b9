package io.reactivelock.spring.locked;

import io.reactivelock.spring.Locked;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Exception for an invalid annotation, with the violated rule and the remedy. */
final class InvalidLockedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String description;
    private final String action;

    private InvalidLockedException(String description, String action, @Nullable Throwable cause) {
        super(description + ". " + action, cause);
        this.description = description;
        this.action = action;
    }

    static InvalidLockedException of(
            MergedAnnotation<Locked> annotation, Method method, RuntimeException broken, String action) {
        return new InvalidLockedException(where(annotation, method) + broken.getMessage(), action, broken);
    }

    static InvalidLockedException of(MergedAnnotation<?> annotation, Method method, String rule, String action) {
        return new InvalidLockedException(where(annotation, method) + rule, action, null);
    }

    /** {@return the message prefix that names the annotation and its method} */
    static String where(MergedAnnotation<?> annotation, Method method) {
        return "@" + annotation.getType().getSimpleName() + "(\""
                + StringUtils.truncate(annotation.getString("value"), 200) + "\") on "
                + ClassUtils.getQualifiedMethodName(method) + ": ";
    }

    String action() {
        return action;
    }

    /** Analyzer that reports an invalid annotation and the remedy. */
    static final class Analyzer extends AbstractFailureAnalyzer<InvalidLockedException> {
        @Override
        protected FailureAnalysis analyze(Throwable rootFailure, InvalidLockedException cause) {
            return new FailureAnalysis(cause.description, cause.action(), cause);
        }
    }
}
