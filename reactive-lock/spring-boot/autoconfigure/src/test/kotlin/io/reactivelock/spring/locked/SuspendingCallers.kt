package io.reactivelock.spring.locked

import io.reactivelock.spring.Locked
import kotlinx.coroutines.yield

/** After `yield`, the function has its receiver from a field of its continuation. */
open class CallsAfterASuspension {
    open suspend fun caller(sku: String) {
        yield()
        sell(sku)
    }

    @Locked("item:#{#p0}") open suspend fun sell(sku: String) = yield()
}

open class LockedAcrossASuspension {
    @Locked("item:#{#p0}")
    open suspend fun caller(sku: String) {
        yield()
        sell(sku)
    }

    @Locked("item:#{#p0}") open suspend fun sell(sku: String) = yield()
}
