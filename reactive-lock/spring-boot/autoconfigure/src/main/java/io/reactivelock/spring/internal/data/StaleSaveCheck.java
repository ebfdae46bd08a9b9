package io.reactivelock.spring.internal.data;

import io.reactivelock.shared.internal.framework.StaleEntityException;
import io.reactivelock.spring.internal.data.EntityArguments.Argument;
import io.reactivelock.spring.internal.data.EntityArguments.Call;
import io.reactivelock.spring.internal.data.EntityArguments.Row;
import io.reactivelock.spring.internal.data.EntityArguments.Snapshot;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.data.mapping.context.MappingContext;
import org.springframework.data.relational.core.mapping.RelationalPersistentEntity;
import org.springframework.data.relational.core.mapping.RelationalPersistentProperty;
import org.springframework.util.ObjectUtils;

/** The rule that Spring Data R2DBC and JDBC share. */
record StaleSaveCheck(
        EntityArguments arguments,
        MappingContext<? extends RelationalPersistentEntity<?>, ? extends RelationalPersistentProperty> mapping) {

    void onLoad(Object entity, @Nullable Call call) {
        Row row = row(entity);
        if (row != null) {
            arguments.remember(entity, new Snapshot(row, values(entity)));
            Argument argument = call == null ? null : call.find(row);
            if (argument != null && !argument.isSettled) {
                argument.valuesAtLoad = values(argument.entity);
                argument.isSettled = true;
            }
        }
    }

    /**
     * Returns the argument that must be compared with the database before this save, if there is one. A load of its row
     * has only checked its existence if the argument itself is saved, and has taken no value from that load.
     */
    @SuppressWarnings("ReferenceEquality") // the loaded instance can be equal
    @Nullable
    Argument onSave(Object entity, @Nullable Call call) {
        Row row = call == null ? null : row(entity);
        Argument argument = call == null || row == null ? null : call.find(row);
        if (argument == null || !argument.isSettled) {
            return argument;
        }
        boolean ignoresLoad = entity == argument.entity && values(entity).equals(argument.valuesAtLoad);
        return ignoresLoad && !argument.isSaved ? argument : null;
    }

    /** Settles the argument, unless the stored row differs. A missing row is left to Spring Data. */
    boolean settle(Argument argument, @Nullable Object stored) {
        argument.isSettled = stored == null || values(stored).equals(argument.read.values());
        return argument.isSettled;
    }

    /** Fails unless the only differences are in values that also differ between two reads, and so prove nothing. */
    void settleOrFail(Argument argument, Object stored, Object readAgain) {
        Map<String, @Nullable Object> first = values(stored);
        Map<String, @Nullable Object> second = values(readAgain);
        List<String> changed = first.keySet().stream()
                .filter(name ->
                        !Objects.equals(first.get(name), argument.read.values().get(name)))
                .filter(name -> Objects.equals(first.get(name), second.get(name)))
                .toList();
        if (!changed.isEmpty()) {
            String reason = "its '" + changed.get(0) + "' has another value in the database";
            StaleEntityException cause =
                    new StaleEntityException(stored.getClass().getName(), "the lock", reason);
            throw new OptimisticLockingFailureException(cause.getMessage(), cause);
        }
        argument.isSettled = true;
    }

    private @Nullable Row row(Object entity) {
        RelationalPersistentEntity<?> type = mapping.getPersistentEntity(entity.getClass());
        Object id = type == null || type.hasVersionProperty() || !type.hasIdProperty()
                ? null
                : type.getIdentifierAccessor(entity).getIdentifier();
        return id == null ? null : new Row(entity.getClass(), id);
    }

    private Map<String, @Nullable Object> values(Object entity) {
        RelationalPersistentEntity<?> type = mapping.getRequiredPersistentEntity(entity.getClass());
        var accessor = type.getPropertyAccessor(entity);
        Map<String, @Nullable Object> values = new HashMap<>();
        for (RelationalPersistentProperty property : type) {
            if (property.isWritable() && !property.isInsertOnly()) {
                values.put(property.getName(), copy(accessor.getProperty(property), property.isEntity()));
            }
        }
        return values;
    }

    /** Returns a form of the value that later changes to it do not affect. */
    private @Nullable Object copy(@Nullable Object value, boolean isEntity) {
        if (value == null || BeanUtils.isSimpleValueType(value.getClass())) {
            return value;
        }
        if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .map(entry -> Arrays.asList(entry.getKey(), copy(entry.getValue(), isEntity)))
                    .collect(Collectors.toSet());
        }
        if (value instanceof Collection<?> many) {
            Stream<@Nullable Object> copies = many.stream().map(each -> copy(each, isEntity));
            return value instanceof Set ? copies.collect(Collectors.toSet()) : copies.toList();
        }
        if (value instanceof byte[] bytes) {
            return Arrays.hashCode(bytes);
        }
        boolean isMapped = isEntity && mapping.hasPersistentEntityFor(value.getClass());
        return isMapped ? values(value) : ObjectUtils.nullSafeToString(value);
    }
}
