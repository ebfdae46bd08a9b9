package io.reactivelock.model;

import java.util.List;

/** A faulty variant of one step of the protocol, by its name in FencedLock.tla, and the rules that it breaks. */
enum Mistake {
    noGuard("the storage asks for no token", ModelRule.NoLostUpdate, ModelRule.CommittedStays),
    checkThenWrite("the check and the write are two transactions", ModelRule.NoStaleWrite, ModelRule.NoLostUpdate),
    noRowLock("the check takes no row lock", ModelRule.NoStaleWrite, ModelRule.NoLostUpdate),
    readBeforeAdvance("a holder reads before its advance", ModelRule.NoLostUpdate),
    advanceRolledBack("a holder reads before its advance is committed", ModelRule.NoLostUpdate),
    valueSurvivesRollback("a value outlives the transaction that it was read in", ModelRule.NoLostUpdate),
    advanceOfEqual(
            "the advance takes an equal token of another holder",
            1,
            ModelRule.OneHolderPerToken,
            ModelRule.NoLostUpdate),
    advanceOfLower("the advance does not compare", ModelRule.FenceRises),
    noOperationId("a commit of unknown outcome is repeated without an id", ModelRule.AppliedOnce),
    tokenOutsideGrant("the token is counted before the grant, in a step of its own", ModelRule.TokensRise),
    replayTakesToken("a repeated request gets another token", ModelRule.ReplayKeepsToken),
    releaseOfAny("a release frees the lock of any holder", ModelRule.ReleaseFreesOwn),
    renewalCreates("a renewal creates a missing lock", ModelRule.RenewalCreatesNothing),
    lateGrantTaken("a client accepts a grant after its cancel", ModelRule.EndedStaysEnded),
    grantWithoutExpiry("the time to live is set by the first renewal", ModelRule.OrphansExpire);

    final String description;
    private final int regressions;

    @SuppressWarnings("ImmutableEnumChecker") // made by List.of
    final List<ModelRule> broken;

    Mistake(String description, ModelRule... broken) {
        this(description, 0, broken);
    }

    Mistake(String description, int regressions, ModelRule... broken) {
        this.description = description;
        this.regressions = regressions;
        this.broken = List.of(broken);
    }

    /** Returns the smallest model in which the mistake breaks its rules. */
    Bounds bounds() {
        return new Bounds(2, 2, regressions);
    }
}
