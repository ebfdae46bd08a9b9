package io.reactivelock.spring.internal.aop;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.databases.SqlDatabase;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.util.ClassUtils;

/** Native image hints for {@link Locked}, for its methods, and for the objects that lock names can read. */
public final class LockedRuntimeHints implements RuntimeHintsRegistrar, BeanRegistrationAotProcessor {
    private final BindingReflectionHintsRegistrar properties = new BindingReflectionHintsRegistrar();

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
        hints.reflection()
                .registerType(Locked.class, MemberCategory.INVOKE_DECLARED_METHODS)
                .registerType(Locked.Several.class, MemberCategory.INVOKE_DECLARED_METHODS)
                .registerType(NameEvaluationContext.Root.class, MemberCategory.INVOKE_PUBLIC_METHODS);
        // These optional classes are detected by name.
        hints.reflection()
                .registerTypeIfPresent(classLoader, SqlDatabase.MYSQL_GUARD)
                .registerTypeIfPresent(classLoader, "io.reactivelock.operate.ClientInfo");
        // LateBodies proxies these interfaces.
        for (String type : List.of(
                "org.springframework.web.reactive.function.server.ServerResponse",
                "org.springframework.web.reactive.function.server.EntityResponse",
                "org.springframework.http.codec.HttpMessageWriter")) {
            hints.reflection().registerTypeIfPresent(classLoader, type, MemberCategory.INVOKE_PUBLIC_METHODS);
            hints.proxies().registerJdkProxy(TypeReference.of(type));
        }
    }

    @Override
    public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean registeredBean) {
        Set<Method> methods = LockedAnnotations.methods(ClassUtils.getUserClass(registeredBean.getBeanClass()));
        return methods.isEmpty()
                ? null
                : (generation, code) -> methods.forEach(
                        method -> register(method, generation.getRuntimeHints().reflection()));
    }

    private void register(Method method, ReflectionHints hints) {
        hints.registerMethod(method, ExecutableMode.INVOKE);
        properties.registerReflectionHints(hints, method.getGenericParameterTypes());
    }
}
