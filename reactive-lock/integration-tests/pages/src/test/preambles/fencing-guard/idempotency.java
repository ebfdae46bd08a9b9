import io.reactivelock.idempotency.IdempotencyOptions;

abstract class Preamble {}
