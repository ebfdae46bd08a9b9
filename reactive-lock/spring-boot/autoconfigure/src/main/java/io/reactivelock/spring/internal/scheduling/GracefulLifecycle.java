package io.reactivelock.spring.internal.scheduling;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Base class for the lifecycle of jobs and leaders. Lets running calls finish at shutdown, for up to
 * {@code spring.lifecycle.timeout-per-shutdown-phase}.
 */
public abstract class GracefulLifecycle implements SmartLifecycle, ApplicationListener<ContextClosedEvent> {
    protected final ConfigurableListableBeanFactory beans;
    private final Sinks.Empty<Void> closing = Sinks.empty();
    private volatile boolean isRunning;
    private volatile boolean isClosing;

    protected GracefulLifecycle(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Called when the context starts or restarts. */
    protected void onStart() {}

    /** Called when the context begins to close, before any lifecycle bean stops. */
    protected void onClosing() {}

    /** Called when this bean stops. Spring waits for the result to complete. */
    protected abstract Mono<Void> onStop();

    /** Returns whether the context is closing, as opposed to being stopped temporarily. */
    public final boolean isClosing() {
        return isClosing;
    }

    /** Completes when the context begins to close. */
    final Mono<Void> whenClosing() {
        return closing.asMono();
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (beans.equals(event.getApplicationContext().getAutowireCapableBeanFactory())) { // not a child context
            isClosing = true;
            onClosing();
            closing.tryEmitEmpty();
        }
    }

    @Override
    public void start() {
        isRunning = true;
        onStart();
    }

    @Override
    public void stop(Runnable callback) {
        isRunning = false;
        onStop().doFinally(signal -> callback.run()).subscribe();
    }

    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    /** Shares the phase of Spring's schedulers, so that a running call is awaited for one timeout instead of two. */
    @Override
    public int getPhase() {
        return ExecutorConfigurationSupport.DEFAULT_PHASE;
    }
}
