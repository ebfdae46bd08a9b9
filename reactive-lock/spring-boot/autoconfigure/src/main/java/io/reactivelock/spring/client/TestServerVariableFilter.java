package io.reactivelock.spring.client;

import java.util.Objects;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConverterNotFoundException;

/**
 * Ignores the environment variables that configure test servers, such as {@code REACTIVELOCK_REDIS}. Boot would bind
 * that variable to the property group {@code reactive-lock.redis}, and fail at startup.
 */
final class TestServerVariableFilter extends AbstractBindHandler {
    private static final ConfigurationPropertyName LIBRARY = ConfigurationPropertyName.of("reactive-lock");

    TestServerVariableFilter(BindHandler parent) {
        super(parent);
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        boolean isVariable = error instanceof ConverterNotFoundException
                && LIBRARY.isParentOf(name)
                && StreamSupport.stream(context.getSources().spliterator(), false)
                        .map(source -> source.getConfigurationProperty(name))
                        .filter(Objects::nonNull)
                        .allMatch(value -> String.valueOf(value.getOrigin()).contains("REACTIVELOCK_"));
        return isVariable ? null : super.onFailure(name, target, context, error);
    }
}
