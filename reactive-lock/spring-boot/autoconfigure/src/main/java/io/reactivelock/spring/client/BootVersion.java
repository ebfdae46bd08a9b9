package io.reactivelock.spring.client;

import io.reactivelock.spring.internal.StartupException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/** Fails startup on an unsupported Spring Boot version, which would silently skip parts of this library. */
final class BootVersion implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    private static final Pattern LINE = Pattern.compile("(\\d+)\\.(\\d+)");

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        if (!"false".equalsIgnoreCase(context.getEnvironment().getProperty("reactive-lock.enabled"))) {
            require(SpringBootVersion.getVersion());
        }
    }

    /** Accepts a null version, which a repackaged Boot 2 reports. */
    static void require(@Nullable String version) {
        Matcher line = LINE.matcher(String.valueOf(version));
        if (line.lookingAt() && !line.group(1).equals("4") && !line.group().equals("3.5")) {
            throw new StartupException(
                    "Reactive Lock supports Spring Boot 3.5 and 4, but the application runs on " + version + ".",
                    "Use one of these versions. Or remove the starter, and create a LockClient without it.");
        }
    }
}
