package io.reactivelock.speed.harness;

import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** Lock names with a random prefix, so that trials on one server do not share any state there. */
public final class LockNames {
    private final List<String> names;

    /**
     * Creates the names.
     *
     * @param count the number of names, which must exceed the number of cycles in flight
     */
    public LockNames(int count) {
        String prefix = UUID.randomUUID().toString().substring(0, 4) + ":";
        this.names = IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    /** Returns the name for a cycle. The names rotate. */
    public String of(int cycle) {
        return names.get(cycle % names.size());
    }
}
