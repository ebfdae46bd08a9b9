package io.reactivelock.generated.connections;

/** The reply to {@link Tables#settings}. */
record Settings(boolean isAutoCommit, String others) {
    static Settings parse(String reply) {
        return new Settings(reply.startsWith("1"), reply.substring(1).strip());
    }

    /** Returns the other settings, or an empty string if a new session has the same ones. */
    String othersUnless(Settings ofNew) {
        return others.equals(ofNew.others) ? "" : others;
    }
}
