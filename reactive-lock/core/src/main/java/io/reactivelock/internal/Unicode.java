package io.reactivelock.internal;

/** The check of a name that a driver encodes. It would send a question mark, so two names would be one. */
public final class Unicode {
    private Unicode() {}

    /** Rejects an unpaired surrogate. */
    public static void require(String what, String text) {
        for (int i = 0; i < text.length(); i = text.offsetByCodePoints(i, 1)) {
            if (Character.isSurrogate(text.charAt(i)) && text.codePointAt(i) == text.charAt(i)) {
                throw new IllegalArgumentException(what + " must be valid Unicode, but had an unpaired surrogate");
            }
        }
    }
}
