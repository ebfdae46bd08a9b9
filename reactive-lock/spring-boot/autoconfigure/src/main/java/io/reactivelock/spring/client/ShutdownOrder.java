package io.reactivelock.spring.client;

import io.reactivelock.LockClient;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.TaskScheduler;

/**
 * Lets the context destroy its schedulers and executors before a lock client. A scheduler waits for its jobs when it is
 * destroyed, and their leases need the client's connections until then. Spring cannot infer this dependency, because
 * nothing is injected. (C13)
 */
record ShutdownOrder(ConfigurableListableBeanFactory beans) implements ApplicationListener<ContextClosedEvent> {
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        for (String client : beans.getBeanNamesForType(LockClient.class, false, false)) {
            Set<String> needed = dependenciesOf(client);
            for (Class<?> threads : List.of(Executor.class, TaskScheduler.class)) {
                for (String name : beans.getBeanNamesForType(threads, false, false)) {
                    if (!needed.contains(name)) {
                        beans.registerDependentBean(client, name);
                    }
                }
            }
        }
    }

    /** Returns all beans that the client needs. An executor among them, such as an event loop, must outlast it. */
    private Set<String> dependenciesOf(String client) {
        Set<String> found = new HashSet<>();
        Deque<String> open = new ArrayDeque<>(List.of(client));
        while (!open.isEmpty()) {
            String name = open.pop();
            if (found.add(name)) {
                open.addAll(List.of(beans.getDependenciesForBean(name)));
            }
        }
        return found;
    }
}
