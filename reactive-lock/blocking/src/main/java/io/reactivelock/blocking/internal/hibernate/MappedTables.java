package io.reactivelock.blocking.internal.hibernate;

import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.engine.FetchTiming;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.metamodel.mapping.AttributeMapping;
import org.hibernate.metamodel.mapping.BasicValuedModelPart;
import org.hibernate.metamodel.mapping.DiscriminatedAssociationModelPart;
import org.hibernate.metamodel.mapping.EmbeddableValuedModelPart;
import org.hibernate.metamodel.mapping.EntityAssociationMapping;
import org.hibernate.metamodel.mapping.EntityValuedModelPart;
import org.hibernate.metamodel.mapping.ForeignKeyDescriptor;
import org.hibernate.metamodel.mapping.ModelPart;
import org.hibernate.metamodel.mapping.PluralAttributeMapping;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/** What Hibernate reads to load an entity or a collection, including its eager associations. Thread-safe. */
final class MappedTables {
    private final SessionFactoryImplementor unit;
    private final Map<ModelPart, Load> loads = new ConcurrentHashMap<>();

    MappedTables(SessionFactoryImplementor unit) {
        this.unit = unit;
    }

    /** Returns the names as they appear in SQL. */
    Set<String> of(ModelPart part) {
        return loads.computeIfAbsent(part, Load::new).tables;
    }

    /** PostgreSQL reads a large object only in a transaction. */
    boolean needsTransaction(ModelPart part) {
        return loads.computeIfAbsent(part, Load::new).hasLob
                && unit.getJdbcServices().getDialect() instanceof PostgreSQLDialect;
    }

    private final class Load {
        private final Set<ModelPart> visited = Collections.newSetFromMap(new IdentityHashMap<>());
        private final Set<String> tables = new HashSet<>();
        private boolean hasLob;

        Load(ModelPart root) {
            add(root);
        }

        private void add(@Nullable ModelPart part) {
            if (part == null || !visited.add(part)) {
                return;
            }
            switch (part) {
                case EntityPersister type -> {
                    if (!type.isAbstract()) {
                        Collections.addAll(tables, type.getPropertySpaces());
                    }
                    type.getSubMappingTypes().forEach(this::add);
                    add(type.getIdentifierMapping());
                    type.forEachAttributeMapping(this::addIfEager);
                }
                case PluralAttributeMapping many -> {
                    Collections.addAll(tables, many.getCollectionDescriptor().getCollectionSpaces());
                    add(many.getElementDescriptor());
                    add(many.getIndexDescriptor());
                }
                case EntityValuedModelPart one -> add(one.getEntityMappingType());
                case EmbeddableValuedModelPart parts ->
                    parts.getEmbeddableTypeDescriptor().forEachAttributeMapping(this::addIfEager);
                case DiscriminatedAssociationModelPart _ ->
                    unit.getMappingMetamodel().forEachEntityDescriptor(this::add);
                case BasicValuedModelPart column ->
                    hasLob |= column.getJdbcMapping().getJdbcType().isLob();
                default -> {}
            }
        }

        /** Even if it is lazy, the inverse side of a one-to-one is read from the other table. */
        private void addIfEager(AttributeMapping attribute) {
            if (attribute.getMappedFetchOptions().getTiming() == FetchTiming.IMMEDIATE
                    || attribute instanceof BasicValuedModelPart
                    || (attribute instanceof EntityAssociationMapping one
                            && one.getSideNature() == ForeignKeyDescriptor.Nature.TARGET)) {
                add(attribute);
            }
        }
    }
}
