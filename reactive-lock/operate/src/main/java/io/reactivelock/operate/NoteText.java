package io.reactivelock.operate;

import io.reactivelock.spi.LockNotes;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * The stored format of an operator's note: the version 1, a number and further fields, each on its own line. A later
 * version may append fields.
 *
 * @param number the pid of a client, or the token of an event
 */
record NoteText(long number, List<String> fields) {
    private static final String VERSION = "1";

    /** The bytes for all fields, after the version, the number and the line breaks. */
    private static final int FIELD_BYTES = LockNotes.MAX_BYTES - 32;

    /** Leaves room for the fields after a lock name of the greatest length. */
    private static final int MAX_FIELD_BYTES = 512;

    /** Returns empty for a note of another program, which can share the store. */
    static Optional<NoteText> parse(String text, int fields) {
        List<String> lines = List.of(text.split("\n", -1));
        if (lines.size() < fields + 2 || !lines.get(0).equals(VERSION)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new NoteText(Long.parseLong(lines.get(1)), lines.subList(2, fields + 2)));
        } catch (NumberFormatException foreign) {
            return Optional.empty();
        }
    }

    /** Returns the text of the note. Fields that do not fit are cut. */
    String format() {
        StringBuilder text = new StringBuilder(VERSION).append('\n').append(number);
        int room = FIELD_BYTES;
        for (String field : fields) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.min(room, MAX_FIELD_BYTES));
            StandardCharsets.UTF_8
                    .newEncoder()
                    .onMalformedInput(CodingErrorAction.REPLACE)
                    .encode(CharBuffer.wrap(field), bytes, true);
            room -= bytes.position();
            String cut = StandardCharsets.UTF_8.decode(bytes.flip()).toString();
            text.append('\n').append(cut.replaceAll("\\p{Cc}", " "));
        }
        return text.toString();
    }
}
