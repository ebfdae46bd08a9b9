package io.reactivelock.quarkus.internal;

import io.quarkus.cache.CacheInvalidate;
import io.quarkus.cache.CacheInvalidateAll;
import io.quarkus.cache.CacheResult;
import io.quarkus.runtime.LaunchMode;
import io.reactivelock.LockClient;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.quarkus.Locked;
import jakarta.enterprise.inject.build.compatible.spi.BeanInfo;
import jakarta.enterprise.inject.build.compatible.spi.BuildCompatibleExtension;
import jakarta.enterprise.inject.build.compatible.spi.ClassConfig;
import jakarta.enterprise.inject.build.compatible.spi.Discovery;
import jakarta.enterprise.inject.build.compatible.spi.Enhancement;
import jakarta.enterprise.inject.build.compatible.spi.Messages;
import jakarta.enterprise.inject.build.compatible.spi.Registration;
import jakarta.enterprise.inject.build.compatible.spi.ScannedClasses;
import jakarta.enterprise.inject.build.compatible.spi.Synthesis;
import jakarta.enterprise.inject.build.compatible.spi.SyntheticComponents;
import jakarta.enterprise.lang.model.declarations.ClassInfo;
import jakarta.enterprise.lang.model.types.Type;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.eclipse.microprofile.config.ConfigProvider;
import org.jspecify.annotations.Nullable;

/** The build step. It is a standard CDI extension, so the module needs no Quarkus deployment artifact. */
public final class LockedExtension implements BuildCompatibleExtension {
    private final List<Feature> features = Feature.present();
    private final Set<String> lockedClasses = new LinkedHashSet<>();
    private final Set<String> plainClasses = new LinkedHashSet<>();
    private final Set<String> injected = new HashSet<>();
    private final Set<String> provided = new HashSet<>();
    private final ProducerValidator producers = new ProducerValidator();
    private final SessionHooks sessions = new SessionHooks();
    private final @Nullable CachedMethods caches = features.contains(Feature.CACHE) ? new CachedMethods() : null;

    @Discovery
    public void addBeans(ScannedClasses classes) {
        Stream.of(
                        Locked.class,
                        LockedInterceptor.class,
                        LockedCalls.class,
                        LockBeans.class,
                        Lifecycle.class,
                        Jobs.class,
                        Schemas.class,
                        Settings.class)
                .forEach(type -> classes.add(type.getName()));
        features.forEach(feature -> feature.beanClasses().forEach(classes::add));
        if (hasOrmOnJdbc()) {
            String own = getClass().getPackageName() + ".";
            classes.add(own + "TransactionSessions");
            classes.add(own + "TransactionSessions$Original");
            Stream.of("", "$Lookup", "$Interception", "$Opened")
                    .forEach(part -> classes.add(own + "RequestSessions" + part));
            if (Settings.hasTenants(ConfigProvider.getConfig(), "schema")) {
                classes.add(own + "TenantSchemas");
            }
            if (Settings.hasTenants(ConfigProvider.getConfig(), "database")) {
                classes.add(own + "TenantDatabases");
            }
        }
    }

    private boolean hasOrmOnJdbc() {
        return features.contains(Feature.JDBC) && features.contains(Feature.HIBERNATE_ORM);
    }

    /** Compares the names of all classes, because ArC fails if the annotation lists a class that is absent. */
    @Enhancement(types = Object.class, withSubtypes = true)
    public void installHooks(ClassConfig type) {
        if (hasOrmOnJdbc()) {
            sessions.install(type);
        }
        if (caches != null) {
            caches.install(type);
        }
    }

    @Enhancement(types = Object.class, withSubtypes = true)
    public void interceptLiquibaseFactories(ClassConfig type) {
        if (type.info().name().equals("io.quarkus.liquibase.runtime.LiquibaseFactoryProducer")) {
            type.methods().stream()
                    .filter(method -> method.info().name().equals("createLiquibaseFactory"))
                    .forEach(method -> method.addAnnotation(LiquibaseSessions.Creation.class));
        }
    }

    @Enhancement(
            types = Object.class,
            withSubtypes = true,
            withAnnotations = {
                CacheResult.class,
                CacheInvalidate.class,
                CacheInvalidate.List.class,
                CacheInvalidateAll.class,
                CacheInvalidateAll.List.class
            })
    public void findStaticCachedMethods(ClassInfo type) {
        if (caches != null) {
            caches.addStaticMethods(type.name());
        }
    }

    /** Leaves out an annotated class, which may be a bean that only this build profile disables. */
    @Enhancement(types = Object.class, withSubtypes = true, withAnnotations = Locked.class)
    public void findPlainClasses(ClassInfo type) {
        if (!type.isAbstract() && type.annotations().isEmpty()) {
            plainClasses.add(type.name());
        }
    }

    /** Looks only at beans, because a search of all classes makes ArC warn of the libraries' optional dependencies. */
    @Registration(types = Object.class)
    public void inspect(BeanInfo bean, Messages messages) throws ClassNotFoundException {
        if (caches != null) {
            caches.add(bean);
        }
        if (bean.isSynthetic()
                || bean.declaringClass().name().startsWith(getClass().getPackageName())) {
            return;
        }
        if (bean.isClassBean()) {
            inspectClass(bean, messages);
        } else {
            producers.addProducer(bean);
        }
        producers.addInjectionPoints(bean);
        bean.types().forEach(type -> addName(type, provided));
        bean.injectionPoints().forEach(point -> addName(point.type(), injected));
    }

    private void inspectClass(BeanInfo bean, Messages messages) throws ClassNotFoundException {
        ClassInfo type = bean.declaringClass();
        if (type.hasAnnotation(Locked.class)) {
            lockedClasses.add(type.name());
        }
        List<String> declaring = classesWithLocks(type).toList();
        if (!declaring.isEmpty()) {
            lockedClasses.addAll(declaring);
            MethodValidator.unlockedOverrides(load(type.name()))
                    .forEach(isMock(bean) ? messages::warn : messages::error);
        }
    }

    @Synthesis
    public void validateAndRecord(SyntheticComponents components, Messages messages) throws ClassNotFoundException {
        MethodValidator validator = new MethodValidator(features);
        List<Class<?>> classes = new ArrayList<>();
        for (String name : lockedClasses) {
            Class<?> type = load(name);
            validator.errors(type).forEach(messages::error);
            classes.add(type);
        }
        plainClasses.removeAll(lockedClasses);
        for (String name : plainClasses) {
            producers.addPlainClass(load(name));
        }
        producers.unlockedObjects().forEach(messages::error);
        if (!lockedClasses.isEmpty()
                && provided.contains(MutinyLockClient.class.getName())
                && !provided.contains(LockClient.class.getName())
                && !injected.contains(LockClient.class.getName())) {
            messages.error("@Locked does not use the application's MutinyLockClient, so their locks may be in different"
                    + " stores; produce a LockClient instead");
        }
        if (!lockedClasses.isEmpty() && sessions.areIncomplete()) {
            messages.error("With this version of Quarkus, @Locked cannot keep Hibernate's sessions from returning"
                    + " outdated entities; use a supported version");
        }
        if (caches != null && caches.hasOriginalInterceptor()) {
            messages.error("With this version of Quarkus, a lock holder cannot bypass @CacheResult; use a supported"
                    + " version");
        }
        List<Method> current = caches == null ? List.of() : caches.current();
        injected.removeAll(provided);
        injected.removeIf(name -> !name.startsWith("io.reactivelock."));
        components
                .addBean(LockUsage.class)
                .type(LockUsage.class)
                .withParam("classes", classes.toArray(Class<?>[]::new))
                .withParam("injected", injected.toArray(String[]::new))
                .withParam(
                        "currentCaches", current.stream().map(LockUsage::keyOf).toArray(String[]::new))
                .createWith(LockUsage.Creator.class);
    }

    /** A test's mock needs no lock. An application's own alternative still fails the production build. */
    static boolean isMock(BeanInfo bean) {
        return bean.isAlternative() && LaunchMode.current() == LaunchMode.TEST;
    }

    /** Returns the names of the type and of its supertypes that declare locked methods. */
    static Stream<String> classesWithLocks(ClassInfo type) {
        return type.methods().stream()
                .filter(method -> method.hasAnnotation(Locked.class))
                .map(method -> method.declaringClass().name());
    }

    /** Begins with the raw type, and includes its arguments, as of {@code Instance<DataSource>}. */
    static Stream<ClassInfo> declarations(Type type) {
        if (type.isParameterizedType()) {
            return Stream.concat(
                            Stream.of(type.asParameterizedType().genericClass()),
                            type.asParameterizedType().typeArguments().stream())
                    .flatMap(LockedExtension::declarations);
        }
        return type.isClass() ? Stream.of(type.asClass().declaration()) : Stream.empty();
    }

    static Class<?> load(String name) throws ClassNotFoundException {
        return Class.forName(name, false, Thread.currentThread().getContextClassLoader());
    }

    private static void addName(Type type, Set<String> names) {
        if (type.isClass()) {
            names.add(type.asClass().declaration().name());
        }
    }
}
