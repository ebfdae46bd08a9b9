import io.reactivelock.idempotency.IdempotencyOptions;
import java.time.Duration;

abstract class Preamble {}
