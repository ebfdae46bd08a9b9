package io.reactivelock.generated.programs;

import java.util.function.Function;
import reactor.core.publisher.Mono;

/** A method of the library that runs work in a transaction. */
interface EntryPoint {
    /**
     * Calls the method. Two calls with one name exclude each other until the first one's transaction has ended.
     *
     * @param name the lock name or the operation id
     */
    Mono<?> call(String name, Function<Statements, Mono<Void>> work);
}
