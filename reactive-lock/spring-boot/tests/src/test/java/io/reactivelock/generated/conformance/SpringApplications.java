package io.reactivelock.generated.conformance;

import io.reactivelock.LockClient;
import io.reactivelock.conformance.Environment;
import io.reactivelock.fencing.FencingGuardOptions;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/** Starts the application of a Spring driver. Each scenario has its own, so only the library is auto-configured. */
final class SpringApplications {
    private static final List<String> OTHERS =
            ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                    .filter(name -> !name.startsWith("io.reactivelock."))
                    .toList();

    private SpringApplications() {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableTransactionManagement
    static class Library {}

    static GenericApplicationContext start(Environment environment, Consumer<GenericApplicationContext> beans) {
        FencingGuardOptions options = environment.options();
        Map<String, Object> properties = Map.of(
                "spring.autoconfigure.exclude",
                String.join(",", OTHERS),
                "reactive-lock.fencing.cleanup-age",
                "0",
                "reactive-lock.fencing.lock-timeout",
                options.lockTimeout(),
                "reactive-lock.fencing.reply-timeout",
                options.replyTimeout(),
                "reactive-lock.fencing.idle-in-transaction-timeout",
                options.idleInTransactionTimeout(),
                "reactive-lock.fencing.silence-limit",
                options.silenceLimit());
        AnnotationConfigApplicationContext application = new AnnotationConfigApplicationContext();
        application.getEnvironment().getPropertySources().addFirst(new MapPropertySource("scenario", properties));
        application.registerBean(LockClient.class, environment::locks);
        beans.accept(application);
        application.register(Library.class);
        application.refresh();
        return application;
    }
}
