-- All lock commands beyond the fast path of lock.lua. Returns the function that executes one command.
--
-- The value of a lock's key, followed by "+" while the lock has waiters:
--   <last token>-<released by>                                              free
--   <token>-<released by><holder><retention>                                held
--   <first token>-<released by><holder><retention> <token count> <channel>  held, with a block of tokens
-- <released by> is the first three bytes of the last holder that released; it answers a repeated release. The key
-- outlives the lease by the retention, so the lease has ended when the key's remaining time is no longer than that.
--
-- A waiter's details in queue.lua: "<claim time> <retention> <token floor> <token count> <channel> <1 if its client
-- sends heartbeats, 2 if it is quiet, else 0> <nothing after a 1, else 0; earlier releases store a node>".
-- A quiet waiter is the first of its queue in a Cluster. It checks rarely, and renew.lua reports renewals to it.
--
-- Heartbeats need a server without shards, and three more kinds of keys:
--   <prefix>:watched       a sorted set of contended locks, by the end of their lease in µs. A waiter knows the end of
--                          the lease that it found, but not of later leases, so heartbeats watch these
--   <prefix>:wake:<client> a client's channel; as a key, the time of its last heartbeat in µs
--   <prefix>:wake:clients  a sorted set of channels by that time, because a release cannot declare a waiter's channel

local time = ... -- server time in µs, 16 digits; nil if the server refuses TIME
local queue = loadfile('queue.lua')(time)

local MAX_DEAD = 64      -- how many dead waiters one batch removes
local MAX_DUE = 100      -- how many locks one heartbeat reports
local SILENCE = 5000000  -- a client without a heartbeat for so many µs is dead
local OWN_CHECK = 1000   -- the longest check interval in ms, if heartbeats cannot keep a waiter informed
local NO_HOLDER = '...'

local call, try = redis.call, redis.pcall
local find, match, sub, format = string.find, string.match, string.sub, string.format
local watched_key = sub(KEYS[#KEYS], -8) == ':watched' and KEYS[#KEYS]
local clients_key = watched_key and sub(watched_key, 1, -8) .. 'wake:clients'

-- Shared by the commands of a batch. arrivals keeps its waiters in order, although they all arrive at the same time.
local batch = {arrivals = 0, dead_waiters = 0, saw_heartbeats = false, silent_clients = false}

-- Returns the lock, or nil for a foreign value. lock.holder stays set after its lease has ended.
local function read(key, value)
  local token, released_by, mark = match(value or '0-' .. NO_HOLDER, '^(%d+)%-(...)(%+?)$')
  local count, channel, holder, retention, block = '1', '', nil, nil, ''
  if not token then
    token, released_by, holder, retention, block, mark =
      match(value, '^(%d+)%-(...)(................)(%d%d%d%d%d%d%d)([^+]*)(%+?)$')
  end
  if token and block ~= '' then
    count, channel = match(block, '^ (%d+) (%S*)$')
  end
  if not token or not count or value and #token < 16 then
    return nil
  end
  return {
    key = key, token = token, count = count, channel = channel, holder = holder, retention = retention,
    released_by = released_by, contended = mark == '+',
  }
end

-- Stores the lock. Without an expiry in ms, the key keeps its current one.
local function write(lock, expiry)
  local block = lock.count == '1' and '' or ' ' .. lock.count .. ' ' .. lock.channel
  local held = lock.holder and lock.holder .. lock.retention .. block or ''
  local value = lock.token .. '-' .. lock.released_by .. held .. (lock.contended and '+' or '')
  if expiry then
    call('PSETEX', lock.key, expiry, value)
  else
    queue.overwrite(lock.key, value)
  end
end

-- Returns the remaining lease time in ms, or nil if the lock is free or its lease has ended.
local function remaining(lock)
  if not lock.holder then
    return nil
  end
  local ttl = call('PTTL', lock.key)
  if ttl < 0 then
    error('FOREIGNKEY the key of the lock has no expiry', 0)
  elseif ttl > lock.retention * 1000 then
    return ttl - lock.retention * 1000
  end
  lock.released_by = NO_HOLDER -- an earlier release by the same holder must not hide that this lease was lost
  return nil
end

-- Makes a heartbeat report the lock after so many ms.
local function watch(lock, delay)
  if watched_key and try('ZADD', watched_key, format('%.0f', time + delay * 1000), lock.key) == 1 then
    try('PEXPIRE', watched_key, queue.RETENTION)
  end
end

-- Returns whether a client has stopped sending heartbeats.
local function is_silent(channel)
  if not batch.silent_clients then
    batch.silent_clients = {}
    for _, name in ipairs(clients_key and try('ZRANGEBYSCORE', clients_key, 0, format('%.0f', time - SILENCE)) or {}) do
      batch.silent_clients[name] = true
    end
  end
  return batch.silent_clients[channel]
end

-- Removes the first waiter. Returns its holder, and its request if it is alive. A foreign value in the queue's keys
-- counts as an empty queue, so that it cannot prevent a release.
local function pop(lock)
  local popped = try('ZPOPMIN', lock.key .. ':wait')
  if popped.err and find(popped.err, 'non local', 1, true) then
    error(popped.err, 0) -- the slot is moving, and the queue is already on the other node
  end
  local holder = popped[1]
  if not holder then
    lock.contended = false
    return nil
  end
  local entry = try('HGET', lock.key .. ':waiters', holder)
  try('HDEL', lock.key .. ':waiters', holder)
  lock.contended = call('ZCARD', lock.key .. ':wait') > 0
  local last_attempt, dead_after, claim, retention, floor, count, channel, heartbeats =
    match(type(entry) == 'string' and entry or '', '^(%d+) (%d+) (%d+) (%d+) (%d+) (%d+) (%S+) (%d) ?%x*$')
  batch.saw_heartbeats = batch.saw_heartbeats or heartbeats == '1'
  if not last_attempt or time + 0 >= dead_after + 0
    or heartbeats == '1' and time - last_attempt > SILENCE and is_silent(channel) then
    return holder
  end
  return holder, {
    holder = holder, expiry = claim + retention * 1000, retention = retention, floor = floor, count = count,
    channel = channel, heartbeats = heartbeats == '1', claim = claim,
  }
end

local function last_token(lock)
  return queue.add(lock.token, lock.count - 1)
end

-- Grants the lock to an attempt or a waiter. Returns false, and the highest token, if the tokens are used up.
local function grant(lock, request)
  local token, above = queue.next_token(last_token(lock), request.floor, request.count)
  if not token then
    return false, above
  end
  lock.token, lock.count, lock.channel = token, request.count, request.channel
  lock.holder, lock.retention = request.holder, request.retention
  if lock.contended and request.heartbeats then
    watch(lock, request.expiry - request.retention * 1000)
  end
  write(lock, request.expiry)
  return true
end

local function grant_or_fail(lock, request)
  local granted, above = grant(lock, request)
  if not granted then
    error('TOKENOVERFLOW there is no token above ' .. above, 0)
  end
end

-- Passes on a lock whose lease is over: to the first live waiter, else to the attempt, if any, else the lock is free.
-- A waiter gets the lock for its claim time only, which is then returned.
local function pass_on(lock, request)
  while lock.contended and batch.dead_waiters < MAX_DEAD do
    local holder, waiter = pop(lock)
    if request and holder == request.holder then
      return grant_or_fail(lock, request)
    elseif waiter and holder ~= lock.holder and grant(lock, waiter) then
      queue.publish_hand_off(waiter, lock.token, lock.count, lock.contended)
      return waiter.claim
    end
    batch.dead_waiters = batch.dead_waiters + 1
  end
  if request and not lock.contended then
    return grant_or_fail(lock, request)
  end
  lock.token, lock.count, lock.holder = last_token(lock), '1', nil
  if lock.contended and batch.saw_heartbeats then
    watch(lock, 0) -- the next heartbeat removes more dead waiters
  end
  write(lock)
end

local function parse_attempt(command, terms)
  local expiry, floor, count, interval, claim, heartbeats, channel =
    match(terms, '^(%d+) (%d+) (%d+) (%d*) ?(%d*) ?(%d*) ?(%S*)$', 24)
  local stretch = tonumber(heartbeats)
  interval, heartbeats = tonumber(interval), heartbeats == '1'
  if heartbeats and not watched_key then -- shards behind one address: the waiter has to check, as in a Cluster
    interval, heartbeats = math.min(interval, OWN_CHECK), false
  elseif interval and KEEPS_COPIES then -- a queue has no copy, so only its waiters can restore it after an eviction
    interval, stretch = heartbeats and math.min(interval, OWN_CHECK) or interval, 0
  end
  return {
    holder = sub(command, 1, 16), expiry = expiry, retention = sub(command, 17), floor = floor, count = count,
    channel = channel, heartbeats = heartbeats, claim = claim, stretch = stretch,
  }, interval
end

local function enqueue(lock, request, interval, left)
  local is_quiet = request.stretch > 1 and left and left > 2 * interval
    and (not lock.contended or call('ZRANK', lock.key .. ':wait', request.holder) == 0)
  interval = is_quiet and interval * request.stretch or interval
  batch.arrivals = batch.arrivals + 1
  local details = request.claim .. ' ' .. request.retention .. ' ' .. request.floor .. ' ' .. request.count .. ' '
    .. request.channel .. (request.heartbeats and ' 1 ' or is_quiet and ' 2 0' or ' 0 0')
  return queue.enqueue(lock.key, request.holder, time + batch.arrivals, interval, math.huge, details)
end

-- Takes the lock. An attempt with a check interval joins the queue if it cannot.
local function attempt(lock, request, interval)
  local left, check_after = remaining(lock), nil
  if lock.holder == request.holder and (left or not lock.contended) then
    write(lock, request.expiry) -- a repeated attempt keeps its token
  else
    check_after = interval and (left or lock.contended) and enqueue(lock, request, interval, left)
    if not left then
      left = pass_on(lock, request) or 1
    elseif check_after and not lock.contended then
      if lock.channel ~= '' then
        queue.publish(lock.channel, queue.hex(lock.holder)) -- asks the holder of a block to cut its hand-offs short
      end
      lock.contended = true
      write(lock)
    end
  end
  if lock.holder ~= request.holder then
    return check_after and 'q' .. left .. ' ' .. check_after .. ' ' .. time or 'b' .. left
  elseif lock.count == '1' and not lock.contended then
    return lock.token
  end
  return lock.token .. ' ' .. lock.count .. (lock.contended and ' 1' or ' 0')
end

local function release(lock, holder)
  if lock.holder == holder then
    lock.released_by = sub(holder, 1, 3)
    pass_on(lock)
  end
  return lock.released_by == sub(holder, 1, 3) and '1' or '0'
end

local function leave(lock, holder)
  if lock.holder == holder then
    return release(lock, holder)
  elseif lock.contended then
    try('ZREM', lock.key .. ':wait', holder)
    try('HDEL', lock.key .. ':waiters', holder)
    if not remaining(lock) then
      pass_on(lock)
    elseif try('ZCARD', lock.key .. ':wait') == 0 then
      lock.contended = false
      write(lock)
    end
  end
  return '0'
end

-- Passes on a lock that a heartbeat has reported, unless its lease was renewed.
local function check(lock)
  local left = lock.contended and remaining(lock)
  if left then
    watch(lock, left)
  elseif lock.contended then
    pass_on(lock)
  end
  return '0'
end

-- Records a client's heartbeat, and reports the due locks of all clients. Publishes "" on the client's channel to prove
-- its subscription, or "?" if the client was silent: its waiters may have lost their places.
local function heartbeat(channel, previous)
  local reply = 'd'
  if watched_key then
    for _, key in ipairs(try('ZRANGEBYSCORE', watched_key, 0, time, 'LIMIT', 0, MAX_DUE)) do
      reply = reply .. ' ' .. queue.hex(key)
    end
    try('PEXPIRE', watched_key, queue.RETENTION)
    if try('ZADD', clients_key, time, channel) == 1 then -- each new client removes clients that are long gone
      local long_ago = format('%.0f', time - queue.RETENTION * 1000)
      local gone = try('ZRANGEBYSCORE', clients_key, 0, long_ago, 'LIMIT', 0, MAX_DEAD)
      if #gone > 0 then
        try('ZREM', clients_key, unpack(gone))
      end
    end
    try('PEXPIRE', clients_key, queue.RETENTION)
  end
  queue.publish(channel, previous and time - previous < SILENCE and '' or '?')
  call('PSETEX', channel, queue.RETENTION, time)
  return reply
end

-- value is the result of GET: a string, false for a missing key, or a table with an error.
local function execute(key, value, command, terms)
  if not time then
    error(try('TIME').err, 0)
  elseif command == '!' then
    return heartbeat(key, tonumber(value))
  elseif command == '?' and watched_key then
    try('ZREM', watched_key, key)
  end
  local is_attempt, refusal = #command > 17, value and value.err
  local lock = not refusal and read(key, value)
  if not lock then
    if is_attempt or refusal and not find(refusal, 'WRONGTYPE', 1, true) then
      error(refusal or 'FOREIGNKEY the key is not of a lock', 0)
    end
    return '0' -- a foreign value has replaced the lock, so this holder has nothing to release
  elseif is_attempt then
    if not value and loadfile('in-use.lua')(key .. ':permits', time) then
      error('LOCKNAME permits have this name', 0)
    end
    return attempt(lock, parse_attempt(command, terms))
  elseif command == '?' then
    return check(lock)
  elseif #command == 17 then
    return leave(lock, sub(command, 1, 16))
  end
  return release(lock, command)
end

return function(key, value, command, terms)
  return queue.reply_line(pcall(execute, key, value, command, terms))
end
