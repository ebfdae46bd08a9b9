-- Renews leases, each only if its holder still has the lock.
--
-- KEYS  the locks, as lock-rules.lua describes them; then <prefix>:watched on a server without shards, or the keys of
--       their queues in a Cluster
-- ARGV  for each lock: holder, lease time in ms
-- Reply: one digit for each lock, 1 if the lease was renewed, 0 if it is lost. Then one line for each quiet waiter
-- of a renewed lease: "<its client's channel> <waiter in hex> <server time, µs> <lease time, ms>".

local count = math.floor(#ARGV / 2)
local held = redis.call('MGET', unpack(KEYS, 1, count))
local renewed, find, sub = {}, string.find, string.sub
local lease_time, retention, expiry -- of the previous lease; most leases have the same
local watched = sub(KEYS[#KEYS], -8) == ':watched' and KEYS[#KEYS]
local has_queues = sub(KEYS[#KEYS], -8) == ':waiters'
local notices, now = {''}, nil

-- Makes a heartbeat report the lock at its new end. Its waiters still expect the later end that they were told.
local function watch(lock)
  now = now or redis.call('TIME')
  if redis.pcall('ZADD', watched, string.format('%.0f', now[1] * 1e6 + now[2] + lease_time * 1000), lock) == 1 then
    redis.pcall('PEXPIRE', watched, 600000)
  end
end

-- Reports a renewal to the first waiter if it is quiet. The holder's client publishes the notices of many locks in one
-- message. An earlier end cannot wait for that, because the client may close next: the waiter has to ask again at once.
local function notify(lock, is_earlier)
  local first = redis.pcall('ZRANGEBYSCORE', lock .. ':wait', '-inf', '+inf', 'LIMIT', 0, 1)[1]
  local entry = first and redis.pcall('HGET', lock .. ':waiters', first)
  local channel = type(entry) == 'string' and string.match(entry, ' (%S+) 2 %x+$')
  if not channel then
    return
  end
  local waiter = string.format(string.rep('%02x', #first), string.byte(first, 1, -1))
  if is_earlier then
    local publish = loadfile('publish.lua')
    publish(channel, '?' .. waiter)
  else
    now = now or redis.call('TIME')
    notices[#notices + 1] = string.format('%s %s %s%06d %s', channel, waiter, now[1], now[2], lease_time)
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
    local has_waiters = (watched or has_queues) and sub(record, -1) == '+'
    local is_earlier = has_waiters and redis.call('PTTL', KEYS[i]) > expiry + 0
    renewed[i] = redis.call('PEXPIRE', KEYS[i], expiry)
    if has_waiters and has_queues then
      notify(KEYS[i], is_earlier)
    elseif is_earlier then
      watch(KEYS[i])
    end
  else
    renewed[i] = 0
  end
end
return table.concat(renewed) .. table.concat(notices, '\n') .. UNSENT
