package io.reactivelock.generated.connections;

/** A pool and the options of its driver. Its {@code toString} names both. */
interface Setup<S extends Side> {
    Client<S> open(Tables tables, Wrapping wrapping);
}
