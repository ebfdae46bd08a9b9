package io.reactivelock.spring.internal.aop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.expression.BeanResolver;
import org.springframework.util.ClassUtils;

/** Public, because Spring converts only a class with a public constructor. */
public class LockNameValuesTest {
    private static final BeanResolver BEANS = new BeanFactoryResolver(new StaticListableBeanFactory());
    private static final Method BOOK = ClassUtils.getMethod(Rooms.class, "book", (Class<?>[]) null);

    public interface Rooms {
        void book(Object key, Date date, Booking booking, Sku sku, Handle handle, Number number, int floor);

        void clean();
    }

    public record Booking(LocalDate day, Timestamp created) {}

    public record Sku(String value) {}

    /** Spring would convert this with the {@code toString} of {@code Object}. */
    public static final class Handle {
        public final String value;

        public Handle(String value) {
            this.value = value;
        }
    }

    private static LockNameTemplate parse(String text, Method method) {
        LockNameTemplate template = LockNameTemplate.parse(text, method);
        template.rejectUnevaluatedParameter();
        template.rejectDeclaredTypeWithoutText();
        return template;
    }

    private static String name(String text, Object key) {
        return parse(text, BOOK).evaluate(null, new Object[] {key}, BEANS);
    }

    static Stream<Arguments> keys() {
        return Stream.of(
                arguments(LocalDate.of(2027, 1, 9), "2027-01-09"),
                arguments(YearMonth.of(2027, 1), "2027-01"),
                arguments(Instant.EPOCH, "1970-01-01T00:00:00Z"),
                arguments(LocalDateTime.of(2027, 1, 9, 10, 15), "2027-01-09T10:15"),
                arguments(OffsetDateTime.parse("2027-01-09T10:15+01:00"), "2027-01-09T09:15:00Z"),
                arguments(ZonedDateTime.parse("2027-01-09T10:15+01:00[Europe/Paris]"), "2027-01-09T09:15:00Z"),
                arguments(DayOfWeek.MONDAY, "MONDAY"),
                arguments(java.sql.Date.valueOf("2027-01-09"), "2027-01-09"),
                arguments(new BigDecimal("1.50"), "1.50"),
                arguments(new byte[] {1, 2}, "1,2"),
                arguments(new Sku("apple"), "Sku[value=apple]"));
    }

    @ParameterizedTest
    @MethodSource("keys")
    void insertsTheFixedTextOfAKey(Object key, String text) {
        assertThat(name("room:#{#key}", key)).isEqualTo("room:" + text);
        assertThat(parse("room:#{#key}", BOOK).evaluateEach(null, new Object[] {List.of(key)}, BEANS))
                .containsExactly("room:" + text);
    }

    @Test
    void concatenatesOtherValuesWithTheirOwnText() {
        assertThat(name("#{'room:' + #key}", OffsetDateTime.parse("2027-01-09T10:15+01:00")))
                .isEqualTo("room:2027-01-09T10:15+01:00");
    }

    static Stream<Object> varyingKeys() {
        return Stream.of(
                Date.from(Instant.EPOCH), new Timestamp(0), new GregorianCalendar(), new Handle("a"), new Object());
    }

    @ParameterizedTest
    @MethodSource("varyingKeys")
    void rejectsAValueWhoseTextDiffersBetweenInstances(Object key) {
        for (String text : List.of("room:#{#key}", "#{'room:' + #key}")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> name(text, key))
                    .withMessageContaining(key.getClass().getName() + " has no fixed text");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"#{#date}", "#{'a' + #date + 'b'}", "#{booking.created}", "#{#booking}", "#{#handle}"})
    void rejectsADeclaredTypeWithoutTextBeforeAnyCall(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse(text, BOOK))
                .withMessageContaining("has no fixed text");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "#{#date.toInstant()}",
                "#{#date.time}",
                "#{#booking.day}",
                "#{'a' + #booking}",
                "#{#sku}",
                "#{#handle.value}",
                "#{#number}:#{#floor}"
            })
    void acceptsADeclaredTypeThatMayHaveAText(String text) {
        assertThat(parse(text, BOOK).constant()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"item:#sku", "item:#id", "#id", "item:$sku", "item:%s", "%1$s:a", "a-%05d", "a:{}", "a:{0}"})
    void rejectsAPlaceholderOfAnotherSyntax(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse(text, BOOK))
                .withMessageContaining("is plain text in this lock name");
    }

    @ParameterizedTest
    @ValueSource(strings = {"order#123", "order:#123", "Shop#sell", "Shop$Sales", "50%sale", "a%2d", "{shop}:stock"})
    void keepsOtherText(String text) {
        assertThat(name(text, "")).isEqualTo(text);
    }

    @Test
    void keepsAPlaceholderThatIsQuotedOrHasNoParameterToMean() {
        assertThat(name("chat:#{'#general'}", "")).isEqualTo("chat:#general");
        assertThat(parse("chat:#general", ClassUtils.getMethod(Rooms.class, "clean"))
                        .constant())
                .contains("chat:#general");
    }
}
