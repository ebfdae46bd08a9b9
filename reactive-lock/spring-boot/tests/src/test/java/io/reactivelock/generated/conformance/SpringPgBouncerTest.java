package io.reactivelock.generated.conformance;

import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.PgBouncerContract;
import io.reactivelock.conformance.Subject;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(names = {"SPRING_REACTIVE", "SPRING_BLOCKING"})
@Tag("nightly")
class SpringPgBouncerTest extends PgBouncerContract {
    @Override
    protected Subject open(EntryPoint of, Environment environment) {
        return of == EntryPoint.SPRING_REACTIVE
                ? new SpringReactiveSubject(environment)
                : new SpringBlockingSubject(environment);
    }
}
