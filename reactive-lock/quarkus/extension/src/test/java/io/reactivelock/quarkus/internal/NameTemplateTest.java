package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.lang.reflect.Method;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.util.Date;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NameTemplateTest {
    private static final Method SHIP = Fixtures.method(Shipping.class, "ship");

    interface Shipping {
        void ship(String sku, Order order, Size size);
    }

    record Order(long id, @Nullable Customer customer) {}

    interface Named<T> {
        T getName();
    }

    static class Customer implements Named<String> {
        public int region = 3;

        @Override
        public String getName() {
            return "ann";
        }
    }

    enum Size {
        SMALL;

        @Override
        public String toString() {
            return "a translated label";
        }
    }

    @ParameterizedTest
    @CsvSource({
        "job:report, job:report, job:report",
        "order#123, order#123, order#123",
        "item:{sku}, item:{size}$1, item",
        "order/{order.id}/{size}, order/7/SMALL, order",
        "{order.customer.name}, ann, {order.customer.name}",
        "region-{order.customer.region}-stock, region-3-stock, region"
    })
    void insertsArgumentsAsPlainText(String text, String name, String group) {
        NameTemplate template = NameTemplate.of(text, SHIP, false);

        assertThat(template.resolve(new Object[] {"{size}$1", new Order(7, new Customer()), Size.SMALL}))
                .containsExactly(name);
        assertThat(template.group()).isEqualTo(group);
    }

    @ParameterizedTest
    @CsvSource({
        "' ', must look like",
        "item:{sku, must look like",
        "item:#{sku}, must look like",
        "item:#{#sku}, must look like",
        "item:#sku, must look like",
        "item:%s, must look like",
        "item:${sku}, must look like",
        "item:{id}, names none of the parameters",
        "item:{order}, has the type Order",
        "item:{order.sku}, has no public property"
    })
    void rejectsAWrongTemplate(String text, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> NameTemplate.of(text, SHIP, false))
                .withMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{sku}", "{order.customer.name}"})
    void rejectsANullValue(String text) {
        NameTemplate template = NameTemplate.of(text, SHIP, false);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> template.resolve(new Object[] {null, new Order(7, null), null}))
                .withMessage(text + " in a lock name must not be null");
    }

    interface Repository<I> {
        void save(I id, Named<String> owner, Object anything);
    }

    @Test
    void checksAGenericIdInEachCall() {
        Method save = Fixtures.method(Repository.class, "save");
        NameTemplate template = NameTemplate.of("{id}:{owner.name}", save, false);

        assertThat(template.resolve(new Object[] {7L, new Customer(), ""})).containsExactly("7:ann");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> template.resolve(new Object[] {new Customer(), new Customer(), ""}))
                .withMessageContaining("has the type Customer");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> NameTemplate.of("{anything}", save, false))
                .withMessageContaining("has the type Object");
    }

    interface Rooms {
        void book(LocalDateTime start, Instant end, OffsetDateTime paid, Date legacy);
    }

    @Test
    void insertsTimesThatAreEqualInAllTimeZones() {
        Method book = Fixtures.method(Rooms.class, "book");
        Object[] arguments = {
            LocalDateTime.parse("2027-01-09T10:15"), Instant.EPOCH, OffsetDateTime.parse("2027-01-09T10:15+01:00")
        };

        assertThat(NameTemplate.of("{start} {end} {paid}", book, false).resolve(arguments))
                .containsExactly("2027-01-09T10:15 1970-01-01T00:00:00Z 2027-01-09T09:15:00Z");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> NameTemplate.of("{legacy}", book, false))
                .withMessageContaining("has the type Date");
    }
}
