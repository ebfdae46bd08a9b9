package io.reactivelock.modules;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class CirclesTest {
    /** The allowed cycles, each with its reason. */
    private static final Map<Set<String>, String> ALLOWED = Map.of(
            Set.of("DefaultLockClient", "LockClient"),
            "the interface's static factory creates its only implementation",
            Set.of("Lease", "LeaseContext"),
            "the interface's static method asks the class that keeps leases in the Context",
            Set.of("NestedLease", "Turn", "Turns"),
            "the turns of a lease signal to each waiter, whose own lease ends its turn",
            Set.of(
                    "AcquireSubscription",
                    "Attempt",
                    "BackendSession",
                    "BackendSignals",
                    "Delivery",
                    "LeaseHandle",
                    "MonoAcquire",
                    "NamedLease",
                    "NamedLock",
                    "NamedLocks",
                    "ReleaseTask",
                    "RenewalBatcher",
                    "Seat",
                    "Waiters"),
            "a lock starts requests and deliveries, and their results come back to it as events");

    private static final JavaClasses CORE = PublishedJars.classesOf("reactive-lock-core");

    @Test
    void coreHasOnlyTheAllowedCycles() {
        assertThat(Circles.of(CORE)).containsExactlyInAnyOrderElementsOf(ALLOWED.keySet());
    }

    /**
     * The protocol's one cycle joins the two kinds of transaction: the guard's own commit checks the application's
     * leases too. A dialect is in no cycle with the rules.
     */
    @Test
    void theProtocolHasNoCycleOfMoreThanElevenClasses() {
        assertThat(Circles.of(PublishedJars.classesOf("fencing-guard-protocol")))
                .isNotEmpty()
                .allSatisfy(cycle -> assertThat(cycle).hasSizeLessThanOrEqualTo(11));
    }

    @Test
    void thePackagesOfTheProtocolImportInOneDirection() {
        assertThat(importsBetweenPackages(PublishedJars.classesOf("fencing-guard-protocol")))
                .isEqualTo(Map.of(
                        "liveness", Set.of("session"),
                        "internal", Set.of("liveness", "session", "text"),
                        "mysql", Set.of("internal", "liveness", "session", "text"),
                        "postgresql", Set.of("internal", "liveness", "session", "text")));
    }

    /** Names each package by its last word, and omits those that import no other one. */
    private static Map<String, Set<String>> importsBetweenPackages(JavaClasses classes) {
        return classes.stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                .filter(need -> classes.contain(need.getTargetClass().getName()))
                .filter(need -> !need.getOriginClass()
                        .getPackageName()
                        .equals(need.getTargetClass().getPackageName()))
                .collect(groupingBy(
                        need -> need.getOriginClass().getPackage().getRelativeName(),
                        mapping(need -> need.getTargetClass().getPackage().getRelativeName(), toSet())));
    }

    /** Such an interface would hide a cycle from the test above. */
    @Test
    void noHiddenInterfaceHasASingleImplementation() {
        assertThat(withOneImplementation(PublishedJars.classes())).isEmpty();
    }

    @Test
    void findsAnInterfaceWithASingleImplementation() { // the control
        assertThat(withOneImplementation(new ClassFileImporter().importClasses(Hiding.class, Hidden.class)))
                .containsExactly(Hiding.class.getName());
    }

    private interface Hiding {}

    private static final class Hidden implements Hiding {}

    /** Omits public interfaces, which users implement, and functional ones, because a lambda has no class. */
    private static List<String> withOneImplementation(JavaClasses classes) {
        return classes.stream()
                .filter(type -> type.isInterface() && !type.getModifiers().contains(JavaModifier.PUBLIC))
                .filter(type -> !type.isAnnotatedWith(FunctionalInterface.class))
                .filter(type -> type.getAllSubclasses().size() == 1)
                .map(JavaClass::getName)
                .toList();
    }

    /** Events enter a lock from outside its monitor. A call from its own state would start a step within a step. */
    @Test
    void theStateOfALockNeverCallsIt() {
        noClasses()
                .that()
                .haveNameMatching(".*\\.(Waiters|Seat|Grant|Step)")
                .should()
                .callMethodWhere(target(owner(simpleName("NamedLock"))))
                .check(CORE);
    }

    @Test
    void findsACycle() { // the control
        assertThat(Circles.in(Map.of(
                        "a", Set.of("b"), "b", Set.of("c", "d"), "c", Set.of("a"), "d", Set.of("e"), "e", Set.of())))
                .containsExactly(Set.of("a", "b", "c"));
    }
}
