package io.reactivelock.quarkus.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.shared.internal.framework.LockKinds;
import io.smallrye.mutiny.Uni;
import jakarta.transaction.Transactional;
import jakarta.transaction.Transactional.TxType;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.BaseStream;
import java.util.stream.Stream;
import org.reactivestreams.Publisher;

/** Finds the mistakes that fail the build. One instance sees all classes of an application. */
final class MethodValidator {
    static final String WITH_TRANSACTION = "io.quarkus.hibernate.reactive.panache.common.WithTransaction";
    private static final String OPT_OUT = ", or set fenced = false";
    private static final List<Class<?>> ASYNCHRONOUS = List.of(
            Uni.class, CompletionStage.class, Future.class, Flow.Publisher.class, Publisher.class, BaseStream.class);
    private static final Pattern ASYNCHRONOUS_SIGNATURE =
            Pattern.compile("kotlinx?\\.coroutines\\.|io\\.(vertx\\.core\\.Future|reactivex\\.\\S+) ");

    private final List<Feature> features;
    private final Map<String, Method> jobs = new HashMap<>();
    private final LockKinds kinds = new LockKinds();

    MethodValidator(List<Feature> features) {
        this.features = features;
    }

    List<String> errors(Class<?> type) {
        List<String> errors = new ArrayList<>();
        if (type.isAnnotationPresent(Locked.class)) {
            errors.add("@Locked on " + type.getName() + ": only methods can be locked; put it on each method");
        }
        for (Method method : LockedMethod.declaredIn(type).toList()) {
            try {
                validate(LockedMethod.of(method, LockRequest.of("defaults")));
            } catch (IllegalArgumentException e) {
                errors.add("@Locked on " + LockedMethod.nameOf(method) + ": " + e.getMessage());
            }
        }
        return errors;
    }

    /** CDI does not apply a method's annotations to its override. */
    static List<String> unlockedOverrides(Class<?> bean) {
        List<String> errors = new ArrayList<>();
        Map<List<?>, Method> bySignature = new HashMap<>();
        for (Class<?> type = bean; type != null; type = type.getSuperclass()) {
            for (Method method : type.getDeclaredMethods()) {
                Method override =
                        bySignature.putIfAbsent(List.of(method.getName(), List.of(method.getParameterTypes())), method);
                if (override != null
                        && method.isAnnotationPresent(Locked.class)
                        && !override.isAnnotationPresent(Locked.class)) {
                    errors.add(LockedMethod.nameOf(override) + " overrides a locked method, and would run without"
                            + " the lock; repeat @Locked on it");
                }
            }
        }
        return errors;
    }

    private void validate(LockedMethod method) {
        Method source = method.source();
        require(!method.names().isEmpty(), "it needs a lock name");
        method.attributes().validate();
        method.names()
                .forEach(name -> kinds.add(
                        name.literals(),
                        method.options().permits().isEmpty(),
                        method.attributes().hasPeriod(),
                        method.name()));
        require(
                !source.getDeclaringClass().isInterface()
                        && (source.getModifiers() & (Modifier.ABSTRACT | Modifier.PRIVATE | Modifier.STATIC)) == 0,
                "the method must belong to a class, and must not be abstract, private or static");
        require(
                Stream.of("PostConstruct", "PreDestroy")
                        .allMatch(name ->
                                method.annotation("jakarta.annotation." + name).isEmpty()),
                "CDI does not intercept a lifecycle callback; observe StartupEvent or ShutdownEvent instead");
        if (LockedMethod.isReactive(source)) {
            validateReactive(method);
        } else {
            validateBlocking(method);
        }
        if (method.locked().oncePerPeriod()) {
            validateJob(method);
        }
        if (method.attributes().hasPeriod()) {
            GivenPeriodCall.periodOf(method);
        }
        if (method.attributes().hasPeriod() || method.locked().onBusy() == Locked.OnBusy.SKIP) {
            require(
                    source.getReturnType() == void.class
                            || !source.getReturnType().isPrimitive(),
                    "a skipped call returns null, which " + source.getReturnType()
                            + " cannot be; return its wrapper type");
        }
    }

    /** Without an SQL datasource, there is nothing to fence, so the annotation only locks. */
    private boolean needsGuard(LockedMethod method) {
        return method.locked().fenced()
                && Stream.of(Feature.JDBC, Feature.SQL_CLIENT, Feature.HIBERNATE_REACTIVE)
                        .anyMatch(features::contains);
    }

    private void validateReactive(LockedMethod method) {
        if (needsGuard(method)) {
            require(
                    features.contains(Feature.HIBERNATE_REACTIVE),
                    "a Uni is fenced only with Hibernate Reactive; make the method blocking for Hibernate ORM, use"
                            + " MutinyFencingGuard.lockAndWrite for the SQL client" + OPT_OUT);
            if (method.transactionType().isPresent()) {
                validateTransactional(method);
                return;
            }
            require(
                    !features.contains(Feature.PANACHE)
                            || method.annotation(WITH_TRANSACTION)
                                    .filter(MethodValidator::hasDefaults)
                                    .isPresent(),
                    "only a transaction of the default persistence unit is fenced; add @WithTransaction"
                            + " without attributes" + OPT_OUT);
        }
    }

    /** On an event loop, where a fenced Uni runs, the annotation joins the guarded transaction instead of JTA. */
    private void validateTransactional(LockedMethod method) {
        require(
                features.contains(Feature.REACTIVE_TRANSACTIONAL),
                "@Transactional on a Uni cannot be fenced in this version of Quarkus; use @WithTransaction" + OPT_OUT);
        Transactional transaction =
                (Transactional) method.annotation(Transactional.class.getName()).orElseThrow();
        require(
                transaction.value() == TxType.REQUIRED && transaction.dontRollbackOn().length == 0,
                "a fenced Uni has one transaction, which any failure rolls back; use @Transactional without a type and"
                        + " dontRollbackOn" + OPT_OUT);
    }

    private void validateBlocking(LockedMethod method) {
        Method source = method.source();
        require(
                ASYNCHRONOUS.stream().noneMatch(type -> type.isAssignableFrom(source.getReturnType()))
                        && !ASYNCHRONOUS_SIGNATURE.matcher(source.toString()).find(),
                "its work could outlast the lock; return a Uni, or a finished result");
        if (needsGuard(method)) {
            require(
                    features.contains(Feature.JDBC),
                    "a blocking method is fenced only on a JDBC datasource; add one" + OPT_OUT);
            // The JDBC pool may only serve Flyway, while the method waits for a Uni on another thread.
            require(
                    !features.contains(Feature.SQL_CLIENT)
                            || method.transactionType().isPresent(),
                    "a blocking method's writes through the reactive datasource are not fenced; return a Uni, add"
                            + " @Transactional if it writes only through JDBC" + OPT_OUT);
        }
    }

    private void validateJob(LockedMethod method) {
        String name = method.locked().value()[0];
        require(
                method.annotation("io.quarkus.scheduler.Scheduled").isPresent(),
                "oncePerPeriod needs exactly one @Scheduled annotation");
        require(
                !name.contains("{"),
                "oncePerPeriod needs a lock whose name has no placeholder; use period for a job for each name");
        Method owner = jobs.computeIfAbsent(name, first -> method.source());
        require(
                owner.equals(method.source()),
                "oncePerPeriod needs a separate lock name for each job, but " + LockedMethod.nameOf(owner)
                        + " uses the same name");
    }

    /** Another persistence unit or a stateless session would bypass the guarded session. */
    private static boolean hasDefaults(Annotation transaction) {
        try {
            for (Method attribute : transaction.annotationType().getDeclaredMethods()) {
                if (!Objects.deepEquals(attribute.invoke(transaction), attribute.getDefaultValue())) {
                    return false;
                }
            }
            return true;
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("cannot read " + transaction, e);
        }
    }

    private static void require(boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException(rule);
        }
    }
}
