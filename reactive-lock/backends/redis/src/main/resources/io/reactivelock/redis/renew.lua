-- Renews leases, each only if its holder still has the lock.
--
-- KEYS  the locks, as lock-rules.lua describes them; then <prefix>:watched, unless the server has shards
-- ARGV  for each lock: holder, lease time in ms
-- Reply: one digit for each lock, 1 if the lease was renewed, 0 if it is lost.

local count = math.floor(#ARGV / 2)
local held = redis.call('MGET', unpack(KEYS, 1, count))
local renewed, find, sub = {}, string.find, string.sub
local lease_time, retention, expiry -- of the previous lease; most leases have the same
local watched = sub(KEYS[#KEYS], -8) == ':watched' and KEYS[#KEYS]
local now

-- Makes a heartbeat report the lock at its new end. Its waiters still expect the later end that they were told.
local function watch(lock)
  now = now or redis.call('TIME')
  if redis.pcall('ZADD', watched, string.format('%.0f', now[1] * 1e6 + now[2] + lease_time * 1000), lock) == 1 then
    redis.pcall('PEXPIRE', watched, 600000)
  end
end

for i = 1, count do
  local record = held[i]
  -- MGET reads a key of another type as missing. The lease is lost in both cases.
  local place = record and find(record, '-', 1, true)
  if place and find(record, ARGV[2 * i - 1], place + 4, true) == place + 4 then
    local asked, kept = ARGV[2 * i], sub(record, place + 20, place + 26)
    if asked ~= lease_time or kept ~= retention then
      lease_time, retention, expiry = asked, kept, string.format('%.0f', asked + kept * 1000)
    end
    local is_earlier = watched and sub(record, -1) == '+' and redis.call('PTTL', KEYS[i]) > expiry + 0
    renewed[i] = redis.call('PEXPIRE', KEYS[i], expiry)
    if is_earlier then
      watch(KEYS[i])
    end
  else
    renewed[i] = 0
  end
end
return table.concat(renewed)
