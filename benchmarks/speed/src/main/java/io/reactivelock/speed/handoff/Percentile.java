package io.reactivelock.speed.handoff;

/** The percentiles of the hand-off's latency that a start reports. */
enum Percentile {
    P50("50"),
    P99("99"),
    P999("99.9");

    private final String percent;

    Percentile(String percent) {
        this.percent = percent;
    }

    double percent() {
        return Double.parseDouble(percent);
    }

    String title() {
        return "p" + percent;
    }

    /** Tells whether some of this many hand-offs lie above the percentile, which otherwise is only their maximum. */
    boolean isKnownFrom(int handOffs) {
        return this == P50 || handOffs * (100 - percent()) >= 100;
    }
}
