package io.reactivelock.shared.internal.reflection;

import static io.reactivelock.shared.internal.reflection.ForeignMember.constructor;
import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The reach into another library, for which classes of Java and of this library stand in. */
@ChangesJvm("replaces the loggers")
class HiddenPartTest {
    private static final ForeignType LISTS = named("java.util.ArrayList");

    @RegisterExtension
    private final LogCapture log = new LogCapture();

    /** Each test has its own advice, because a warning appears once in a JVM. */
    private final HiddenPart part = new HiddenPart("its size", "it may overflow", "Check " + UUID.randomUUID());

    private final List<String> list = new ArrayList<>(List.of("a", "b"));

    private static ForeignType named(String... names) {
        return new ForeignType(member -> member.setAccessible(true), names);
    }

    @Test
    void usesFieldsMethodsAndConstructors() throws ReflectiveOperationException {
        assertThat(field(named(HiddenPart.class.getName()), "effect").of(part)).isEqualTo("it may overflow");
        assertThat(method(LISTS, "remove", "int").call(list, 0)).isEqualTo("a");
        assertThat(method(LISTS, "remove", "java.lang.Object").call(list, 0)).isEqualTo(false);
        assertThat(constructor(LISTS, "java.util.Collection").callFrom(getClass(), list))
                .isEqualTo(List.of("b"));
    }

    @Test
    void findsAnInheritedMemberOfAMovedClass() throws ReflectiveOperationException {
        ForeignType moved = named("java.gone.ArrayList", "java.*.ArrayList");

        assertThat(method(moved, "toString").of(list)).isEqualTo("[a, b]");
        assertThat(moved.isInstance(List.of())).isFalse();
    }

    @Test
    void warnsOnceOfAMissingMember() {
        assertWarnsOnce(() -> method(LISTS, "capacity").of(list));
    }

    @Test
    void warnsOnceOfAWrapper() {
        assertWarnsOnce(() -> method(named("java.util.LinkedList"), "size").of(list));
    }

    @Test
    void warnsOnceOfAMissingClass() {
        assertWarnsOnce(() -> constructor(named("java.util.Gone")).callFrom(getClass()));
    }

    @Test
    void warnsOnceOfAMemberThatItsModuleCloses() {
        assertWarnsOnce(() -> field(named("java.util.zip.CRC32"), "crc").of(new CRC32()));
    }

    @Test
    void warnsOnceOfAMemberWithAnotherType() {
        assertWarnsOnce(() -> (String) method(LISTS, "size").of(list));
    }

    @Test
    void staysQuietIfTheLibraryHasNoValueOrFails() {
        ForeignMember value = method(named(AtomicReference.class.getName()), "get");

        assertThat(part.reach(list, () -> value.of(value.of(new AtomicReference<>()))))
                .isEmpty();
        assertThat(part.reach(list, () -> method(LISTS, "get", "int").call(list, 9)))
                .isEmpty();
        assertThat(log.getErrContent()).isEmpty();
    }

    private void assertWarnsOnce(HiddenPart.Reach<Object> reach) {
        assertThat(part.reach(list, reach)).isEmpty();
        assertThat(part.reach(list, reach)).isEmpty();

        assertThat(log.getErrContent())
                .containsOnlyOnce("java.util.ArrayList hides its size, so it may overflow. " + part.advice());
    }
}
