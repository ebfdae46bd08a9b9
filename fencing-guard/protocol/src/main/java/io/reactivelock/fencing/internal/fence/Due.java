package io.reactivelock.fencing.internal.fence;

import io.reactivelock.FencingToken;
import java.util.Collections;
import java.util.SortedMap;

/**
 * The advances that an opening request must commit before it begins its transaction.
 *
 * @param tokens the tokens by resource, which may be none
 * @param flushes whether that commit must wait for the disk. Otherwise the transaction's own commit does that for both
 */
public record Due(SortedMap<String, FencingToken> tokens, boolean flushes) {
    public static final Due NONE = new Due(Collections.emptySortedMap(), true);

    public boolean isEmpty() {
        return tokens.isEmpty();
    }
}
