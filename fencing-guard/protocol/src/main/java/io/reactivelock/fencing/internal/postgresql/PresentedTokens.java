package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.fence.Fences;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The tokens of one or more resources, as parameters of one statement. */
final class PresentedTokens {
    private final List<Map.Entry<String, FencingToken>> entries;

    PresentedTokens(List<Map.Entry<String, FencingToken>> entries) {
        this.entries = entries;
    }

    /** Returns the arrays of resources, tokens and holders, followed by the other parameters. */
    List<Object> parameters(Object... others) {
        Object resources = entries.stream().map(Map.Entry::getKey).toArray(String[]::new);
        Object tokens = entries.stream().map(entry -> entry.getValue().value()).toArray(Long[]::new);
        Object holders =
                entries.stream().map(entry -> Fences.holder(entry.getValue())).toArray(String[]::new);
        return Stream.concat(Stream.of(resources, tokens, holders), Arrays.stream(others))
                .toList();
    }

    /** Returns the count and one name, because 10,000 names can take megabytes. */
    @Override
    public String toString() {
        return entries.size() + " resources, including '"
                + FencingGuardException.excerpt(entries.get(0).getKey()) + "'";
    }
}
