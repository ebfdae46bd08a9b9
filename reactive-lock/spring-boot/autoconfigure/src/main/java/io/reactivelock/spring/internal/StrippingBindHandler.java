package io.reactivelock.spring.internal;

import io.reactivelock.shared.internal.TypedInput;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Binds this library's properties without surrounding whitespace or a byte order mark, and rejects durations
 * with a missing or misleading unit.
 */
public final class StrippingBindHandler extends AbstractBindHandler {
    private static final Logger LOG = Loggers.getLogger(StrippingBindHandler.class);

    private final Environment environment;

    public StrippingBindHandler(BindHandler parent, Environment environment) {
        super(parent);
        this.environment = environment;
    }

    /** Returns a binder with this handler, for code that runs before the property beans exist. */
    public static Binder binder(Environment environment) {
        return Binder.get(environment, new StrippingBindHandler(BindHandler.DEFAULT, environment));
    }

    /** Reads a boolean property whose default is true. */
    public static boolean isOn(Environment environment, String name) {
        return binder(environment).bind(name, Boolean.class).orElse(true);
    }

    @Override
    public @Nullable Object onSuccess(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
        String typed = typedValue(name, context);
        if (result instanceof Duration) {
            PropertyRule.requireUnit(name.toString(), typed);
        }
        Object value = result;
        if (isPadded(typed) && name.toString().equals("reactive-lock.idempotency.consumer")) {
            LOG.warn(
                    "{} has surrounding whitespace or a byte order mark. It is kept, because stored keys use that name",
                    name);
        } else if (isPadded(typed)) {
            value = bindStripped(name, target, typed);
        }
        return value == null ? null : super.onSuccess(name, target, context, value);
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        String typed = typedValue(name, context);
        if (!isPadded(typed)) {
            return super.onFailure(name, target, context, error);
        }
        Object value = bindStripped(name, target, typed);
        return value == null ? null : super.onSuccess(name, target, context, value);
    }

    /** Returns the text that is being bound, or an empty string for a group or a property of another library. */
    private String typedValue(ConfigurationPropertyName name, BindContext context) {
        ConfigurationProperty property = context.getConfigurationProperty();
        boolean isOurs = name.toString().startsWith("reactive-lock.")
                || name.toString().startsWith("management.endpoint.locks.");
        return isOurs && property != null && property.getName().equals(name)
                ? environment.resolvePlaceholders(property.getValue().toString())
                : "";
    }

    private static boolean isPadded(String typed) {
        return !TypedInput.strip(typed).equals(typed);
    }

    private @Nullable Object bindStripped(ConfigurationPropertyName name, Bindable<?> target, String typed) {
        var source = new MapConfigurationPropertySource(Map.of(name.toString(), TypedInput.strip(typed)));
        return new Binder(source)
                .bind(name, target, new StrippingBindHandler(BindHandler.DEFAULT, environment))
                .orElse(null);
    }
}
