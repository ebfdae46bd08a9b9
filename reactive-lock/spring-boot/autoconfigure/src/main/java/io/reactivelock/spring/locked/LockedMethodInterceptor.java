package io.reactivelock.spring.locked;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.TypedInput;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.PropertyRule;
import io.reactivelock.spring.locked.CallLocks.MethodLock;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.core.MethodClassKey;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Parser and cache of {@link Locked} methods. It looks up beans lazily, because its advisor is created before other
 * beans.
 */
final class LockedMethodInterceptor implements LockUse.Methods, SmartInitializingSingleton {
    private static final Logger LOG = Loggers.getLogger(Locked.class);
    private static final String JOINED = "the lock name joins a collection into one lock, so calls that share only some"
            + " elements do not exclude each other; add each = true to lock each element. If the elements form one key,"
            + " join them yourself, as in #{T(String).join(',', #parts)}";

    private final ConfigurableListableBeanFactory beans;
    private final FenceCoverage coverage;
    private final PeriodicJobs jobs;
    private final AtomicBoolean hasReadDefinitions = new AtomicBoolean();
    private final Map<MethodClassKey, LockedMethod> methods = new ConcurrentHashMap<>();
    private final List<Map.Entry<String, LockRequest>> fencedRequests = new CopyOnWriteArrayList<>();
    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private final @Nullable BlockingTransactionPolicy ofThreads;
    private final @Nullable ReactiveTransactionPolicy ofChains;
    private volatile boolean hasFenced;

    LockedMethodInterceptor(ConfigurableListableBeanFactory beans, PeriodicJobs jobs) {
        this.jobs = jobs;
        this.beans = beans;
        this.coverage = new FenceCoverage(beans);
        this.ofThreads =
                OptionalClasses.TRANSACTIONS && OptionalClasses.BLOCKING ? new BlockingTransactionPolicy(beans) : null;
        this.ofChains = OptionalClasses.TRANSACTIONS ? new ReactiveTransactionPolicy(beans) : null;
    }

    @Override
    public boolean hasAny() {
        readDefinitions();
        return !methods.isEmpty();
    }

    @Override
    public boolean hasFenced() {
        readDefinitions();
        return hasFenced;
    }

    @Override
    public List<Map.Entry<String, LockRequest>> fencedRequests() {
        readDefinitions();
        return List.copyOf(fencedRequests);
    }

    @Override
    public void afterSingletonsInstantiated() {
        readDefinitions();
        coverage.start();
    }

    /** Reads the methods of lazy beans, so that the start decides as it would if they existed. */
    private void readDefinitions() {
        if (hasReadDefinitions.compareAndSet(false, true)) {
            LockedAnnotations.uncreated(beans)
                    .values()
                    .forEach(type -> LockedAnnotations.methods(type).forEach(method -> get(method, type)));
        }
    }

    /** Intercepts a call, and runs it under its locks, or returns a publisher that does so. */
    @Nullable
    Object invoke(MethodInvocation invocation) throws Throwable {
        ProxyMethodInvocation call = LockedMethod.proxyCall(invocation);
        Object target = call.getThis();
        Class<?> targetClass = target == null ? call.getMethod().getDeclaringClass() : target.getClass();
        return get(call.getMethod(), targetClass).invoke(call);
    }

    /**
     * @param method an annotated method
     * @param targetClass the class of the bean
     * @throws InvalidLockedException if an annotation is invalid
     */
    private LockedMethod get(Method method, Class<?> targetClass) {
        MethodClassKey key = new MethodClassKey(method, targetClass);
        LockedMethod known = methods.get(key);
        if (known != null) {
            return known;
        }
        // Not in computeIfAbsent: the lookup may create beans that have @Locked methods themselves.
        LockedMethod read = read(AopUtils.getMostSpecificMethod(method, targetClass), targetClass);
        LockedMethod earlier = methods.putIfAbsent(key, read);
        return earlier == null ? read : earlier;
    }

    private LockedMethod read(Method method, Class<?> targetClass) {
        List<MergedAnnotation<Locked>> annotations = LockedAnnotations.find(method, targetClass);
        annotations.forEach(annotation -> checkSignature(annotation, method));
        if (annotations.stream()
                .anyMatch(each -> each.getEnum("fenced", Locked.Fencing.class) != Locked.Fencing.FALSE)) {
            hasFenced = true;
        }
        BeanFactoryResolver resolver = new BeanFactoryResolver(beans);
        if (BlockingResult.isBlocking(method)) {
            List<MethodLock<BlockingScope>> locks = annotations.stream()
                    .map(each -> lock(each, method, client -> BlockingScope.of(each, beans)))
                    .toList();
            return new BlockingMethod(
                    BlockingResult.of(method),
                    locks,
                    resolver,
                    coverage.of(method, targetClass, annotations),
                    jobs.register(method, targetClass, annotations, locks),
                    ofThreads);
        }
        List<MethodLock<LockScope>> locks = annotations.stream()
                .map(each -> lock(each, method, client -> LockScope.of(each, client, beans)))
                .toList();
        return new ReactiveMethod(
                ResultType.of(method),
                locks,
                resolver,
                coverage.of(method, targetClass, annotations),
                jobs.register(method, targetClass, annotations, locks),
                ofChains);
    }

    private static void checkSignature(MergedAnnotation<Locked> annotation, Method method) {
        try {
            if (Modifier.isPrivate(method.getModifiers()) || Modifier.isStatic(method.getModifiers())) {
                throw new IllegalArgumentException("a private or static method cannot be intercepted");
            }
            if (!ResultType.mayBeEmpty(method) && LockedAnnotations.onBusy(annotation) == Locked.OnBusy.SKIP) {
                throw new IllegalArgumentException((annotation.getBoolean("oncePerPeriod")
                                ? "a skipped call completes empty"
                                : "onBusy = SKIP completes empty")
                        + ", but " + method.getReturnType().getName() + " cannot be empty");
            }
        } catch (IllegalArgumentException e) {
            throw InvalidLockedException.of(
                    annotation,
                    method,
                    e,
                    "Return a Mono, a Flux or a finished result from a method that callers reach through the bean, or"
                            + " use LockClient.withLock.");
        }
    }

    private <S> MethodLock<S> lock(MergedAnnotation<Locked> annotation, Method method, Function<LockClient, S> scope) {
        LockNameTemplate name = name(annotation, method);
        try {
            Terms terms = new Terms(annotation, method);
            LockClient locks = locks();
            LockRequest request = terms.request(beans.getBeanProvider(LockProfiles.class)
                    .getIfAvailable(() -> new LockProfiles(LockRequest.of("defaults"), Map.of())));
            request = name.constant().map(request::name).orElse(request).reentrant();
            // Sends nothing without a subscription, but rejects settings that the backend does not support.
            Objects.requireNonNull(locks.tryAcquire(request));
            boolean isForEach = annotation.getBoolean("each");
            if (isForEach && name.constant().isPresent()) {
                throw new IllegalArgumentException(LockNameTemplate.ONE_COLLECTION + ", as in \"item:#{#skus}\"");
            }
            if (annotation.getEnum("fenced", Locked.Fencing.class) != Locked.Fencing.FALSE) {
                fencedRequests.add(Map.entry(ClassUtils.getQualifiedMethodName(method), request));
            }
            String joined = InvalidLockedException.where(annotation, method) + JOINED;
            return new MethodLock<>(name, isForEach, () -> warnOnce(joined), request, scope.apply(locks));
        } catch (IllegalArgumentException | NoSuchBeanDefinitionException e) {
            throw InvalidLockedException.of(
                    annotation, method, e, "Correct the annotation, or the property or bean that it needs.");
        }
    }

    private LockNameTemplate name(MergedAnnotation<Locked> annotation, Method method) {
        // If the annotation is on an interface, the interface's parameter names apply.
        Method annotated = annotation.getSource() instanceof Method source ? source : method;
        try {
            LockNameTemplate name = LockNameTemplate.parse(resolved(annotation.getString("name")), annotated);
            name.mistake()
                    .map(InvalidLockedException.where(annotation, method)::concat)
                    .ifPresent(this::warnOnce);
            return name;
        } catch (IllegalArgumentException e) {
            throw InvalidLockedException.of(
                    annotation,
                    method,
                    e,
                    "Write the lock name as text, with #{...} around each expression, as in \"item:#{#id}\".");
        }
    }

    private void warnOnce(String warning) {
        if (warned.add(warning)) {
            LOG.warn(warning);
        }
    }

    private LockClient locks() {
        LockClient locks = beans.getBeanProvider(LockClient.class).getIfAvailable();
        if (locks == null) {
            throw new IllegalArgumentException("there is no LockClient bean");
        }
        return locks;
    }

    /** Resolves placeholders. Throws {@link IllegalArgumentException} for an unknown property. */
    private String resolved(String text) {
        String resolved = beans.resolveEmbeddedValue(text);
        return resolved == null ? "" : resolved;
    }

    /** Check that reports an invalid annotation when its bean is created, rather than on the first call. */
    static final class BeanChecker implements BeanPostProcessor {
        private final LockedMethodInterceptor methods;
        private final Set<Class<?>> checked = ConcurrentHashMap.newKeySet();

        BeanChecker(LockedMethodInterceptor methods) {
            this.methods = methods;
        }

        @Override
        public Object postProcessBeforeInitialization(Object bean, String beanName) {
            check(bean);
            return bean;
        }

        /** Checks the product of a factory bean, which gets only this callback. */
        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            check(bean);
            return bean;
        }

        private void check(Object bean) {
            Class<?> userClass = ClassUtils.getUserClass(bean);
            if (bean instanceof AopInfrastructureBean
                    || !LockedAnnotations.mayBeOn(userClass)
                    || !checked.add(userClass)) {
                return;
            }
            for (Method method : LockedAnnotations.methods(userClass)) {
                methods.get(method, userClass);
            }
        }
    }

    /** The lock settings of one annotation: its profile's settings, overridden by its attributes. */
    private final class Terms {
        /** Placeholder lock name, replaced on each call. */
        private static final String ANY = "any";

        private final MergedAnnotation<Locked> annotation;
        private final Method method;

        Terms(MergedAnnotation<Locked> annotation, Method method) {
            this.method = method;
            this.annotation = annotation;
        }

        LockRequest request(LockProfiles profiles) {
            LockRequest terms = withDurations(profileOf(profiles));
            Optional<Duration> waitTime = duration("waitTime");
            if (waitTime.isPresent()) {
                terms = PropertyRule.waitTime(terms, waitTime.get());
            }
            Optional<Duration> maxHold = duration("maxHold");
            return maxHold.isPresent() ? terms.maxHold(maxHold.get()) : terms;
        }

        private LockRequest profileOf(LockProfiles profiles) {
            String profile = resolved(annotation.getString("profile"));
            if (!profile.isEmpty()) {
                return profiles.request(profile, ANY);
            }
            return profiles.request(ANY).group(groupOf(annotation.getString("name")));
        }

        /** Returns the text before the first expression, such as {@code item}. A fixed name is its own group. */
        private static String groupOf(String template) {
            int expression = template.indexOf("#{");
            String fixed = expression < 0
                    ? template
                    : template.substring(0, expression).replaceFirst("[:./_-]+$", "");
            String group = fixed.isEmpty() ? template : fixed;
            return group.substring(0, Math.min(group.length(), LockRequest.MAX_GROUP));
        }

        /** Sets both values in an order that keeps {@code holdAtLeast} within the lease time after each step. */
        private LockRequest withDurations(LockRequest terms) {
            Optional<Duration> leaseTime = duration("leaseTime");
            Optional<Duration> holdAtLeast = duration("holdAtLeast");
            boolean longer = leaseTime
                    .filter(value -> value.compareTo(terms.leaseTime()) >= 0)
                    .isPresent();
            LockRequest request = longer ? terms.leaseTime(leaseTime.get()) : terms;
            if (holdAtLeast.isPresent()) {
                request = request.holdAtLeast(holdAtLeast.get());
            }
            return longer || leaseTime.isEmpty() ? request : request.leaseTime(leaseTime.get());
        }

        private Optional<Duration> duration(String attribute) {
            String text = TypedInput.strip(resolved(annotation.getString(attribute)));
            if (text.isEmpty()) {
                return Optional.empty();
            }
            PropertyRule.missingUnit(InvalidLockedException.where(annotation, method) + attribute, text)
                    .ifPresent(LockedMethodInterceptor.this::warnOnce);
            try {
                return Optional.of(DurationStyle.detectAndParse(text));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        attribute + " '" + StringUtils.truncate(text, 200)
                                + "' is not a duration; use a value such as 500ms, 30s, 5m or PT30S",
                        e);
            }
        }
    }
}
