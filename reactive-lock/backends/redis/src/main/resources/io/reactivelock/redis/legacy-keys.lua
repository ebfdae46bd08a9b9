-- Opens a lock in key format 1. LockScripts makes this file the function legacy_lock(key), where key is the lock's
-- key in format 2. Clients of format 1 read and write the same keys, so none of these layouts may change:
--
--   <prefix>:{<name>}:lock     "<holder>:<token>", then ":<tokens>:<channel>" for a block of tokens;
--                              expires with the lease
--   <prefix>:{<name>}:token    "<holder of the last release>:" or nothing, "<last token>", then "+" with waiters
--   <prefix>:{<name>}:wait     a sorted set of holders by time of arrival
--   <prefix>:{<name>}:waiters  a hash: holder -> "<next check, µs> <dead after, µs> <claim time, ms> <token floor>
--                              <tokens> <channel> <receivers that a hand-off needs to count as heard>"
--
-- A holder is 32 hexadecimal digits. Tokens are strings of digits, because a Lua number is exact only up to 2^53.

local TOKEN_RETENTION = '2592000000' -- 30 days
local QUEUE_RETENTION = 600000       -- 10 minutes
local MAX_TOKEN = '9223372036854775807'
local MISSED_CHECKS = 3              -- a waiter that stays silent for so many intervals is dead
local PLACES = 8                     -- a waiter so many places back checks half as often as the first
local MAX_DEAD = 64                  -- how many dead waiters one command removes

local call, try, match, sub, format = redis.call, redis.pcall, string.match, string.sub, string.format
local queue = loadfile('queue.lua')() -- these three functions need no time
local add, greater, publish = queue.add, queue.greater, queue.publish
local stem = LEGACY_PREFIX .. ':' .. match(key, '{.*')
local lock_key, token_key = stem .. ':lock', stem .. ':token'
local wait_key, waiters_key = stem .. ':wait', stem .. ':waiters'

local function fail(text)
  error({err = text}, 0)
end

-- While a slot moves, a node refuses a command with several keys unless it has them all. A GET on the importing node
-- would report a lock as free that is still held on the other node.
local found = try('MGET', lock_key, token_key)
if found.err then
  fail(found.err)
end
local held, record = found[1], found[2]
local now = call('TIME')
local time = now[1] .. sub('00000' .. now[2], -6)

local owner, token, home = match(held or '', '^(%x+):([1-9]%d*)$')
local tokens = '1'
if held and not owner then
  owner, token, tokens, home = match(held, '^(%x+):([1-9]%d*):(%d+):(%S*)$')
end
local released, last, waiting = '', '0', false
if record then
  released, last, waiting = match(record, '^(%x+):([1-9]%d*)(%+?)$')
  if not last or #released ~= 32 then
    released, last, waiting = '', match(record, '^([1-9]%d*)(%+?)$')
  end
  waiting = waiting == '+'
elseif owner then
  last = add(token, tokens - 1) -- the token key was evicted
end

-- MGET reads a key of another type as missing; NX protects such a key.
local function set(name, value, milliseconds, exists)
  if not call('SET', name, value, 'PX', milliseconds, exists and 'XX' or 'NX') then
    fail('FOREIGNKEY a legacy key is not of a lock')
  end
  return value
end

local function write_record()
  local value = (released == '' and '' or released .. ':') .. last .. (waiting and '+' or '')
  record = set(token_key, value, TOKEN_RETENTION, record)
end

-- Stores a grant of count tokens, starting at first.
local function store(holder, milliseconds, first, count, channel)
  local final = add(first, count - 1)
  if greater(final, MAX_TOKEN) then
    fail('TOKENOVERFLOW there is no token above ' .. last)
  end
  last, released = final, released == holder and '' or released
  write_record()
  local block = count == '1' and '' or ':' .. count .. ':' .. channel
  held = set(lock_key, holder .. ':' .. first .. block, milliseconds, held)
  owner, token, home = holder, first, count ~= '1' and channel or nil
end

local function next_token(floor)
  local above = greater(floor, last) and floor or last
  return greater(time, above) and time or add(above, 1)
end

-- Hands the lock to the first live waiter and returns that waiter. Stops without a grant if the asking holder is first.
local function next_turn(asking)
  for _ = 1, MAX_DEAD do
    local first = try('ZPOPMIN', wait_key)[1]
    if not first then
      waiting = false
      return nil
    end
    local entry = try('HGET', waiters_key, first)
    try('HDEL', waiters_key, first)
    waiting = try('ZCARD', wait_key) ~= 0
    if first == asking then
      return first
    end
    local dead_after, claim, floor, count, channel =
      match(type(entry) == 'string' and entry or '', '^%d+ (%d+) (%d+) (%d+) (%d+) (%S+) %d$')
    if dead_after and first ~= owner and greater(dead_after, time)
      and pcall(store, first, claim, next_token(floor), count, channel) then
      publish(channel, table.concat({first, token, count, waiting and '1' or '0', claim, time}, ' '))
      return first
    end
  end
  return nil
end

local lock = {greater = greater, store = store}

-- The holder's token, or nil if the holder does not have the lock.
function lock.token_of(holder)
  return owner == holder and token or nil
end

function lock.has_waiters()
  return waiting
end

-- Takes the lock unless it is held or another waiter is first. Returns whether this call took it.
function lock.take(holder, lease)
  if not last or held and (not owner or call('PTTL', lock_key) == -1) then
    fail('FOREIGNKEY a legacy key is not of a lock')
  end
  if held then
    return false
  end
  local turn = waiting and next_turn(holder)
  if turn == holder or not turn and not waiting then
    store(holder, lease, next_token('0'), '1')
  end
  return owner == holder
end

function lock.remaining()
  return math.max(1, call('PTTL', lock_key))
end

-- Keeps the lock for as long as a waiter with this check interval counts as alive.
function lock.keep_for_waiter(check_after)
  call('PEXPIRE', lock_key, format('%.0f', MISSED_CHECKS * check_after))
end

-- Adds a waiter, or refreshes its entry without changing its place. Returns the reply "queued".
function lock.enqueue(holder, interval, claim, channel, receivers)
  call('ZADD', wait_key, 'NX', time, holder)
  local check_after = math.floor(interval * (PLACES + call('ZRANK', wait_key, holder)) / PLACES)
  local silence = MISSED_CHECKS * check_after
  call('HSET', waiters_key, holder,
    format('%.0f %.0f %s 0 1 %s %s', time + check_after * 1000, time + silence * 1000, claim, channel, receivers))
  local lives = format('%.0f', math.max(silence + QUEUE_RETENTION, call('PTTL', wait_key)))
  call('PEXPIRE', wait_key, lives)
  call('PEXPIRE', waiters_key, lives)
  if not waiting then
    waiting = true
    write_record()
    if home and home ~= '' then
      publish(home, owner)
    end
  end
  return format('q%.0f %.0f %s', lock.remaining(), check_after, time)
end

-- Hands the lock to the next waiter, or frees it.
function lock.pass_on()
  if not (waiting and next_turn()) then
    -- Comes before the SET: a server that is out of memory refuses a script that starts with a SET.
    call('PEXPIRE', lock_key, 0)
    if last then
      write_record()
    end
  end
end

-- Returns whether the holder had the lock. A repeated release gets the same answer.
function lock.release(holder)
  if owner == holder then
    released = holder
    lock.pass_on()
  end
  return released == holder
end

-- Removes the holder's grant or its place in the queue.
function lock.leave(holder)
  if owner == holder then
    lock.pass_on()
  elseif waiting then
    try('ZREM', wait_key, holder)
    try('HDEL', waiters_key, holder)
    if not held then
      lock.pass_on()
    elseif try('ZCARD', wait_key) == 0 then
      waiting = false
      write_record()
    end
  end
end

return lock
