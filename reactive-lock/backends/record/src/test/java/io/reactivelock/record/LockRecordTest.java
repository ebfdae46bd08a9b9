package io.reactivelock.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.Holder;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LockRecordTest {
    @Test
    @DisplayName("the text of a record is the format that Hazelcast and Kubernetes store")
    void keepsTheStoredText() {
        String text = "7 00000000000000010000000000000002 40 42 30000 -";
        LockRecord record = new LockRecord(7, new Holder(1, 2), 40, 42, 30_000, null);

        assertThat(record.toText()).isEqualTo(text);
        assertThat(LockRecord.parse(text)).isEqualTo(record);
    }

    @Test
    @DisplayName("A9: a foreign text is not a record")
    void rejectsAForeignText() {
        assertThatIllegalArgumentException().isThrownBy(() -> LockRecord.parse("hello"));
    }
}
