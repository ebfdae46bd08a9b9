package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.quarkus.scheduler.Scheduled;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import jakarta.annotation.PostConstruct;
import jakarta.transaction.Transactional;
import jakarta.transaction.Transactional.TxType;
import java.time.LocalDate;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MethodValidatorTest {
    private static final Uni<Void> DONE = Uni.createFrom().voidItem();

    static class Mistakes {
        @Locked("a")
        Uni<Void> uniWithoutTransaction() {
            return DONE;
        }

        @Locked("a")
        @WithTransaction("archive")
        Uni<Void> otherUnit() {
            return DONE;
        }

        @Locked("a")
        @Transactional(dontRollbackOn = IllegalStateException.class)
        Uni<Void> uniThatCommitsAFailure() {
            return DONE;
        }

        @Locked(value = "a:{ids}", fenced = false)
        void listWithoutEach(List<Long> ids) {}

        @Locked(value = "a:{ids}:{ids}", fenced = false, each = true)
        void twoLists(List<Long> ids) {}

        @Locked(value = "a:{id}", fenced = false, each = true)
        void eachWithoutList(long id) {}

        @Locked(value = "a", fenced = false)
        Multi<Void> multi() {
            return DONE.toMulti();
        }

        @Locked(value = "a", fenced = false)
        CompletionStage<Void> future() {
            return DONE.subscribeAsCompletionStage();
        }

        @Locked(
                value = {},
                fenced = false)
        void unnamed() {}

        @Locked(value = "a:{id}", fenced = false)
        void wrongName() {}

        @Locked(value = "a", fenced = false, leaseTime = "soon")
        void wrongDuration() {}

        @Locked(value = "b", fenced = false, permits = "many")
        void wrongPermits() {}

        @Locked(value = "a", fenced = false)
        static void isStatic() {}

        @Locked(value = "a", fenced = false)
        @PostConstruct
        void callback() {}

        @Locked(value = "a", fenced = false, oncePerPeriod = true)
        void unscheduled() {}

        @Locked(value = "a", fenced = false, attempts = 2)
        void attemptsAlone() {}

        @Locked(value = "a", fenced = false, period = "day")
        void constantPeriod(LocalDate day) {}

        @Locked(value = "b", fenced = false, period = "{day}")
        void numberAsPeriod(int day) {}

        @Locked(value = "a", fenced = false, onBusy = Locked.OnBusy.SKIP)
        int skippedPrimitive() {
            return 1;
        }

        @Locked(
                value = {"a", "b"},
                fenced = false,
                oncePerPeriod = true)
        @Scheduled(every = "1h")
        void jobWithTwoLocks() {}
    }

    static class Blocking {
        @Locked("a")
        void sell() {}

        @Locked("a")
        @Transactional(TxType.NEVER)
        void sellInBatches() {}
    }

    static class Reactive {
        @Locked("a")
        @WithTransaction
        Uni<Void> sell() {
            return DONE;
        }
    }

    static class WithoutPanache {
        @Locked("a")
        Uni<Void> sell() {
            return DONE;
        }
    }

    static class TwoJobs {
        @Locked(value = "a", fenced = false, oncePerPeriod = true)
        @Scheduled(every = "1h")
        void first() {}

        @Locked(value = "a", fenced = false, oncePerPeriod = true)
        @Scheduled(every = "2h")
        void second() {}
    }

    @Locked("a")
    static class WholeClass {}

    @ParameterizedTest
    @CsvSource({
        "uniWithoutTransaction, add @WithTransaction",
        "otherUnit, default persistence unit",
        "uniThatCommitsAFailure, any failure rolls back",
        "listWithoutEach, add each = true",
        "twoLists, the only one",
        "eachWithoutList, needs a collection",
        "multi, outlast the lock",
        "future, outlast the lock",
        "unnamed, needs a lock name",
        "wrongName, names none of the parameters",
        "wrongDuration, leaseTime = 'soon' is invalid",
        "wrongPermits, permits must be a whole number",
        "isStatic, private or static",
        "callback, lifecycle callback",
        "unscheduled, exactly one @Scheduled",
        "attemptsAlone, add oncePerPeriod = true or period",
        "constantPeriod, as in {day}",
        "numberAsPeriod, has the type int",
        "skippedPrimitive, return its wrapper type",
        "jobWithTwoLocks, a single lock"
    })
    void reportsEachMistakeWithItsMethod(String method, String rule) {
        assertThat(errors(Mistakes.class, Feature.values()))
                .filteredOn(error -> error.contains("Mistakes." + method + ":"))
                .singleElement()
                .asString()
                .contains(rule);
    }

    @Test
    void acceptsFencedMethodsOnlyWithTheirKindOfDatasource() {
        assertThat(errors(Blocking.class, Feature.JDBC)).isEmpty();
        assertThat(errors(Reactive.class, Feature.HIBERNATE_REACTIVE, Feature.PANACHE))
                .isEmpty();
        assertThat(errors(WithoutPanache.class, Feature.HIBERNATE_REACTIVE)).isEmpty();
        assertThat(errors(Blocking.class, Feature.HIBERNATE_REACTIVE))
                .hasSize(2)
                .allMatch(error -> error.contains("JDBC datasource"));
        assertThat(errors(WithoutPanache.class, Feature.JDBC, Feature.SQL_CLIENT))
                .singleElement()
                .asString()
                .contains("only with Hibernate Reactive");
    }

    @Test
    void requiresJtaOfABlockingMethodBesideAReactiveDatasource() {
        assertThat(errors(Blocking.class, Feature.JDBC, Feature.SQL_CLIENT, Feature.HIBERNATE_REACTIVE))
                .singleElement()
                .asString()
                .contains("Blocking.sell:", "return a Uni");
    }

    @Test
    void acceptsFencedMethodsWithoutAnyDatasource() {
        assertThat(errors(Blocking.class)).isEmpty();
        assertThat(errors(WithoutPanache.class)).isEmpty();
    }

    static class TransactionalUni {
        @Locked("a")
        @Transactional
        Uni<Void> sell() {
            return DONE;
        }
    }

    @Test
    void acceptsATransactionalUniOnlyWhereQuarkusDoes() {
        assertThat(errors(TransactionalUni.class, Feature.values())).isEmpty();
        assertThat(errors(TransactionalUni.class, Feature.HIBERNATE_REACTIVE))
                .singleElement()
                .asString()
                .contains("use @WithTransaction");
    }

    static class Overriding extends Blocking {
        @Override
        @Locked("a")
        void sell() {}

        @Override
        void sellInBatches() {}
    }

    @Test
    void rejectsOnlyAnOverrideWithoutTheAnnotation() {
        assertThat(MethodValidator.unlockedOverrides(Overriding.class))
                .singleElement()
                .asString()
                .contains("Overriding.sellInBatches");
    }

    static class PlainWriter {
        @Locked(value = "prices:{tenant}", mode = Locked.Mode.READ)
        void quote(String tenant) {}

        @Locked("prices:{id}")
        void reprice(String id) {}
    }

    @Test
    void rejectsAPlainLockBesideReadersOfItsName() { // I9
        assertThat(errors(PlainWriter.class))
                .singleElement()
                .asString()
                .contains("PlainWriter.reprice would not exclude", "PlainWriter.quote", "add mode = WRITE");
    }

    @Test
    void rejectsTwoJobsWithOneName() {
        assertThat(errors(TwoJobs.class)).singleElement().asString().contains("first", "second", "same name");
    }

    static class TwoTenantJobs {
        @Locked(value = "tenant:{id}", period = "{day}")
        void bill(String id, LocalDate day) {}

        @Locked(value = "tenant:{id}", period = "{day}")
        void remind(String id, LocalDate day) {}
    }

    @Test
    void rejectsTwoJobsWithOneTemplate() {
        assertThat(errors(TwoTenantJobs.class)).singleElement().asString().contains("bill", "remind", "same name");
    }

    @Test
    void rejectsTheAnnotationOnAClass() {
        assertThat(errors(WholeClass.class)).singleElement().asString().contains("put it on each method");
    }

    private static List<String> errors(Class<?> type, Feature... features) {
        return new MethodValidator(List.of(features)).errors(type);
    }
}
