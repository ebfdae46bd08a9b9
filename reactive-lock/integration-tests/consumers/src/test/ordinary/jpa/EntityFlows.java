package io.reactivelock.spring.entities;

import java.util.function.Function;
import java.util.stream.Stream;
import shop.Scenario;
import shop.Site;

/** The flows of {@code EntityFlowsTest} that have one user. Each flow asserts its own outcome. */
class EntityFlows implements Scenario {
    @Override
    public void play(Site site) {
        Shop shop = new Shop(site.database().url(), Shop.JpaUnit.class);
        site.started(shop.context);
        Stream.of(PropertyFlows.withOneUser(), AssociationFlows.lazy(), AssociationFlows.loaded())
                .flatMap(Function.identity())
                .filter(Flow::isCompared)
                .forEach(flow -> site.responded(flow.name(), outcome(flow, shop), "passed"));
    }

    private static String outcome(Flow flow, Shop shop) {
        try {
            flow.check(shop);
            return "passed";
        } catch (AssertionError e) {
            return e.getMessage();
        }
    }
}
