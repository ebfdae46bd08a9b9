package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.internal.LockUse;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Participant in the elections of all {@link LeaderOnly} methods, from startup to shutdown. */
final class LeaderTerms implements BeanPostProcessor, SmartInitializingSingleton, SmartLifecycle, LockUse.Methods {
    private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);

    private final ConfigurableListableBeanFactory beans;
    private final Map<String, Candidacy> candidacies = new ConcurrentHashMap<>();
    private final FenceCoverage coverage;
    private final Map<Method, MethodFence> fences = new ConcurrentHashMap<>();
    private volatile boolean running;

    LeaderTerms(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        this.coverage = new FenceCoverage(beans);
    }

    @Override
    public boolean hasAny() {
        return !candidacies.isEmpty();
    }

    @Override
    public boolean hasFenced() {
        return hasAny();
    }

    /** One election, and this instance's latest term in it. */
    private static final class Candidacy {
        private volatile @Nullable LeaderTerm term;
        private @Nullable Disposable campaign;

        synchronized void begin(Supplier<Flux<LeaderTerm>> terms, String name) {
            if (campaign == null) {
                campaign = terms.get()
                        .subscribe(
                                next -> term = next,
                                // Only a closed client ends a campaign (rule G9).
                                e -> LOG.error(
                                        "Election '" + name
                                                + "' ended on this instance, because its lock client was closed:"
                                                + " methods with @LeaderOnly are skipped",
                                        e));
            }
        }

        synchronized void end() {
            if (campaign != null) {
                campaign.dispose();
                campaign = null;
            }
        }
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String beanName) {
        Class<?> type = ClassUtils.getUserClass(bean);
        if (AnnotationUtils.isCandidateClass(type, LeaderOnly.class)) {
            MethodIntrospector.selectMethods(type, (Method method) -> name(method) != null)
                    .forEach(method -> enrol(method, type));
        }
        return bean;
    }

    @Override
    public void afterSingletonsInstantiated() {
        coverage.start();
    }

    private void enrol(Method method, Class<?> type) {
        try {
            if (!ResultType.mayBeEmpty(method)) {
                throw new IllegalArgumentException("a skipped call completes empty, but its return type cannot be empty"
                        + "; use one that can, such as Mono or Optional");
            }
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException(
                    "@LeaderOnly on " + ClassUtils.getQualifiedMethodName(method) + ": " + e.getMessage(), e);
        }
        String name = Objects.requireNonNull(name(method));
        candidacies.computeIfAbsent(name, first -> new Candidacy());
        if (!fences.containsKey(method)) { // not computeIfAbsent, because the verdict may create further beans
            fences.put(method, coverage.ofLeader(method, type));
        }
        if (running) {
            begin();
        }
    }

    private @Nullable String name(Method method) {
        LeaderOnly annotation = AnnotatedElementUtils.findMergedAnnotation(method, LeaderOnly.class);
        return annotation == null ? null : beans.resolveEmbeddedValue(annotation.value());
    }

    /** Intercepts a call, and runs it if this instance leads. A publisher checks that on each subscription. */
    @Nullable
    Object invoke(MethodInvocation invocation) throws Throwable {
        ProxyMethodInvocation call = LockedMethod.proxyCall(invocation);
        Object target = call.getThis();
        Method method = AopUtils.getMostSpecificMethod(call.getMethod(), target == null ? null : target.getClass());
        MethodFence fence = Objects.requireNonNullElseGet(fences.get(method), MethodFence::new);
        if (BlockingResult.isBlocking(method)) {
            BlockingResult blocking = new BlockingResult(method.getReturnType());
            LeaderTerm term = term(method);
            return blocking.orEmpty(
                    term == null ? Optional.empty() : BlockingScope.during(term, beans, fence, blocking, call));
        }
        ResultType result = ResultType.of(method);
        Flux<Object> values = ifLeading(method, () -> fence.many(work(call, result)));
        return result.fromPublisher(result.isMany() ? values : values.singleOrEmpty());
    }

    private static Flux<Object> work(ProxyMethodInvocation call, ResultType result) {
        try {
            return result.many(LockedMethod.proceed(call));
        } catch (Throwable e) {
            return Flux.error(e);
        }
    }

    /** Runs the work if this instance leads, and completes empty otherwise. */
    private <T> Flux<T> ifLeading(Method method, Supplier<Publisher<T>> work) {
        return Flux.defer(() -> {
            LeaderTerm term = term(method);
            return term == null ? Flux.empty() : during(term.lease(), term.fenced(), work);
        });
    }

    /** Returns the running term in the method's election, or null if this instance does not lead. */
    private @Nullable LeaderTerm term(Method method) {
        Candidacy candidacy = candidacies.get(Objects.requireNonNull(name(method)));
        LeaderTerm term = candidacy == null ? null : candidacy.term;
        return term != null && term.lease().isValid() ? term : null;
    }

    /** Starts the work only within the term, and cancels and fails it at the term's end, also at shutdown. (B17) */
    private static <T> Flux<T> during(Lease term, Mono<Void> fenced, Supplier<Publisher<T>> work) {
        Mono<LeaseLoss> end = term.lost().switchIfEmpty(Mono.fromSupplier(() -> steppedDown(term)));
        return fenced.thenMany(Flux.<T>defer(() -> term.isValid() ? work.get() : Flux.empty()))
                .takeUntilOther(end)
                .concatWith(Mono.defer(() ->
                        term.isValid() ? Mono.empty() : end.flatMap(why -> Mono.error(new LeaseLostException(why)))))
                .contextWrite(term::putInto);
    }

    /** Creates a loss for work that is still running, because a released lease reports none. */
    private static LeaseLoss steppedDown(Lease term) {
        return new LeaseLoss(term.name(), term.token(), LeaseLoss.Reason.DISPOSED, Duration.ZERO, null);
    }

    @Override
    public void start() {
        running = true;
        begin();
    }

    private void begin() {
        if (candidacies.isEmpty()) {
            return;
        }
        LeaderElection election = beans.getBean(LeaderElection.class);
        LockProfiles profiles = beans.getBeanProvider(LockProfiles.class)
                .getIfAvailable(() -> new LockProfiles(LockRequest.of("defaults"), Map.of()));
        candidacies.forEach((name, candidacy) ->
                candidacy.begin(() -> LeaderTerm.campaign(election, profiles.request(name), beans), name));
    }

    /** Steps down, so that another instance can take over at once. */
    @Override
    public void stop() {
        running = false;
        candidacies.values().forEach(Candidacy::end);
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
