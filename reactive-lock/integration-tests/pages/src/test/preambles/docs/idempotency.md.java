import io.reactivelock.idempotency.CanonicalBody;
import io.reactivelock.idempotency.IdempotencyOptions;
import java.time.Duration;

abstract class Preamble {}
