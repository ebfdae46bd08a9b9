package io.reactivelock.fencing.internal.mysql;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MySqlFenceSqlTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void encodesNoTokenAboveTheLimit(int leases) { // E19
        MySqlFenceSql sql = new MySqlFenceSql(FencingGuardOptions.defaults());
        TreeMap<String, FencingToken> tokens = new TreeMap<>();
        for (int i = 0; i < leases; i++) {
            tokens.put("item:" + i, new FencingToken(FenceLimits.MAX_TOKEN + 1, new Holder(1, 2)));
        }

        assertThatIllegalArgumentException()
                .isThrownBy(() -> sql.advance(tokens))
                .withMessageStartingWith("token must be 1 to");
    }
}
