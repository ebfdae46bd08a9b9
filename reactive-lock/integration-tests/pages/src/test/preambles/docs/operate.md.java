import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.*;
import io.reactivelock.fencing.*;
import io.reactivelock.fencing.r2dbc.*;
import io.reactivelock.micrometer.*;
import io.reactivelock.operate.*;
import io.reactivelock.spi.*;

abstract class Preamble {
    LockBackend backend;
    ConnectionFactory pool;
    FencingGuard guard;
    MeterRegistry meterRegistry;
    ObservationRegistry observationRegistry;
}
