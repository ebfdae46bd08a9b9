package io.reactivelock.blocking.internal.hibernate;

import org.hibernate.event.spi.MergeContext;
import org.hibernate.event.spi.MergeEvent;
import org.hibernate.event.spi.MergeEventListener;

/** Listens to a merge and to each of its cascades. Hibernate accepts only one listener of each class. */
abstract class MergeListener implements MergeEventListener {
    private final boolean isBefore;

    /** A listener that precedes Hibernate's own skips the entities that the merge has already reached. */
    MergeListener(boolean isBefore) {
        this.isBefore = isBefore;
    }

    @Override
    public void onMerge(MergeEvent event, MergeContext cascade) {
        if (!isBefore || !cascade.containsKey(event.getOriginal())) {
            onMerge(event);
        }
    }
}
