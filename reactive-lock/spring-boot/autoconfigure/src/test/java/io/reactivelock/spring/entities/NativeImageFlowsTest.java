package io.reactivelock.spring.entities;

import io.reactivelock.ChangesJvm;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
@ChangesJvm("the system properties")
class NativeImageFlowsTest {
    private static final String IN_IMAGE = "org.graalvm.nativeimage.imagecode";

    @Test
    void anArgumentWhoseFieldsAreHiddenCanHoldAnyEntity() {
        Flow flow = Flow.refused("used:1", "the method does not refer to the outdated entity", r -> {
            r.voucher();
            r.rival(UnprovenFlows.USE);
            System.setProperty(IN_IMAGE, "runtime");
            try {
                r.locked(() -> r.product().sell());
            } finally {
                System.clearProperty(IN_IMAGE);
            }
        });

        try (Shop shop = new Shop(EntityFlowsTest.newDatabase(), Shop.JpaUnit.class)) {
            flow.check(shop);
        }
    }
}
