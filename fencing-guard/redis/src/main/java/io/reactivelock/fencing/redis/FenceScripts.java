package io.reactivelock.fencing.redis;

/** The Lua scripts of the guard. Those that store a fence take its token, its holder, and its TTL in ms or 0. */
final class FenceScripts {
    /** The scripts add a text to this code: Redis 7 and Valkey put ERR before an error of one word. */
    static final String REFUSED = "FENCED";

    static final String READ = "return redis.call('GET', KEYS[1])";

    static final String SET = "return redis.call('SET', KEYS[1], ARGV[1], 'KEEPTTL')";

    /** Refuses a token below the fence. Compares strings of digits, because Lua numbers are not exact above 2^53. */
    private static final String COMPARE = """
            local fence, token, holder = redis.call('GET', KEYS[1]), ARGV[1], ARGV[2]
            local last, owner = string.match(fence or '', '^(%d+) (%x+)$')
            if fence and not last then
              return redis.error_reply('FOREIGNKEY the fence key holds a foreign value')
            elseif fence and (#token < #last or #token == #last and token < last) then
              return redis.error_reply('FENCED the token is stale')
            end
            """;

    /** Sets a TTL only if the server shows that it evicts nothing, because a volatile policy evicts keys with a TTL. */
    private static final String STORE = """
            local memory = ARGV[3] ~= '0' and redis.pcall('INFO', 'memory')
            local expiry = {}
            if type(memory) == 'string' and (memory:find('maxmemory_policy:noeviction') or memory:find('%smaxmemory:0%s')) then
              expiry = {'PX', ARGV[3]}
            end
            redis.call('SET', KEYS[1], token .. ' ' .. holder, unpack(expiry))
            """;

    static final String ADVANCE = COMPARE + """
            if token == last and holder ~= owner then
              return redis.error_reply('FENCED the token is stale')
            end
            """ + STORE;

    /** KEYS[2] is the marker. */
    static final String ADVANCE_BRACED = ADVANCE + "redis.call('SET', KEYS[2], 'braced', unpack(expiry))";

    static final String ADVANCE_UNTAGGED = """
            if redis.call('GET', KEYS[2]) == 'braced' then
              return redis.error_reply('FOREIGNKEY the keys x and {x} share one fence, which {x} uses; rename one key')
            end
            """ + ADVANCE;

    static final String REPLACE = COMPARE + """
            if not fence then
              return redis.error_reply('FENCED the key has no fence')
            end
            """ + STORE;

    /**
     * Runs before the user's script, and removes the guard's key, TTL and fence from KEYS and ARGV. It extends the fence
     * only after half its TTL, because Redis ignores its memory limit once a script has written.
     */
    static final String CHECK = """
            do
              local key = table.remove(KEYS)
              if redis.call('GET', key) ~= table.remove(ARGV) then
                return redis.error_reply('FENCED the token is stale')
              end
              local ttl = table.remove(ARGV)
              local left = ttl ~= '0' and redis.pcall('PTTL', key)
              if type(left) == 'number' and left > 0 and left < ttl / 2 then
                redis.call('PEXPIRE', key, ttl)
              end
            end
            """;

    static final String EXTEND = """
            if ARGV[1] ~= '0' and redis.call('GET', KEYS[1]) == ARGV[2] and redis.call('PTTL', KEYS[1]) > 0 then
              return redis.call('PEXPIRE', KEYS[1], ARGV[1])
            end
            return 0
            """;

    private FenceScripts() {}
}
