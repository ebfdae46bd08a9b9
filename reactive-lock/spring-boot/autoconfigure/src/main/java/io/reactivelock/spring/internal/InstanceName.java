package io.reactivelock.spring.internal;

import io.reactivelock.operate.ClientInfo;
import io.reactivelock.shared.internal.Texts;
import org.springframework.core.env.Environment;

/** The name under which operators see this process as a leader, and in the last run of a job. */
public final class InstanceName {
    private InstanceName() {}

    /** Returns the application with its host and process ID. The host needs {@code reactive-lock-operate}. */
    public static String of(String application) {
        return Texts.excerpt(
                OptionalClasses.has("io.reactivelock.operate.ClientInfo")
                        ? ClientInfo.ofThisProcess(application).toString()
                        : application + " (" + ProcessHandle.current().pid() + ")");
    }

    /** Returns {@code HOSTNAME}, which is the pod's name in Kubernetes, or else the name from {@link #of}. */
    public static String preferringHostName(Environment environment) {
        String host = environment.getProperty("HOSTNAME", "");
        return host.isEmpty() ? of(environment.getProperty("spring.application.name", "application")) : host;
    }
}
