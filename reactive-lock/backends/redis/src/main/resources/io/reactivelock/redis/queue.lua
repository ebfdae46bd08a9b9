-- Shared by lock-rules.lua and permit-rules.lua: the wait queue, fencing tokens and error replies.
--
-- A queue has two keys, which exist only while it has waiters. Both have the hash tag of the lock's key.
--   <key>:wait     a sorted set of holders, by time of arrival
--   <key>:waiters  a hash: holder -> "<last attempt, µs> <dead after, µs> <details>"
--
-- Tokens are strings of digits, because a Lua number is exact only up to 2^53.

local time = ... -- server time in µs, 16 digits

local MAX_TOKEN = '9223372036854775807'
local RETENTION = 600000 -- the queue outlives its waiters by 10 minutes
local MISSED_CHECKS = 3  -- a waiter that stays silent for so many intervals is dead
local PLACES = 8         -- a waiter so many places back checks half as often as the first

local call, try, sub, format = redis.call, redis.pcall, string.sub, string.format
local publish = loadfile('publish.lua')

local function greater(a, b)
  if #a ~= #b then
    return #a > #b
  end
  return a > b
end

-- Returns digits + n, for n below 10^15.
local function add(digits, n)
  if n == 0 then
    return digits
  end
  local high, low = sub(digits, 1, -16), tonumber(sub(digits, -15)) + n
  if low >= 1e15 then
    high, low = format('%.0f', (tonumber(high) or 0) + 1), low - 1e15
  end
  return high == '' and format('%.0f', low) or high .. format('%015.0f', low)
end

-- Returns the first of count new tokens, or false if they would overflow, and the number that it had to exceed.
-- A token is at least the server time, so tokens keep rising after the key is lost.
local function next_token(last, floor, count)
  local above = greater(floor, last) and floor or last
  local token = greater(time, above) and time or add(above, 1)
  return not greater(add(token, count - 1), MAX_TOKEN) and token, above
end

local function hex(bytes)
  return format(string.rep('%02x', #bytes), string.byte(bytes, 1, -1))
end

-- Adds a waiter, or refreshes its entry without changing its place. Returns the time until its next check, in ms.
-- That time grows with the waiter's place, up to max_place.
local function enqueue(key, holder, arrival, interval, max_place, details)
  local wait, waiters = key .. ':wait', key .. ':waiters'
  call('ZADD', wait, 'NX', arrival, holder)
  local check_after = math.floor(interval * (PLACES + math.min(call('ZRANK', wait, holder), max_place)) / PLACES)
  local silence = MISSED_CHECKS * check_after
  call('HSET', waiters, holder, time .. format(' %.0f ', time + silence * 1000) .. details)
  for _, name in ipairs({wait, waiters}) do
    if call('PTTL', name) < silence + RETENTION / 2 then -- never shorten the expiry that another waiter needs
      call('PEXPIRE', name, silence + RETENTION)
    end
  end
  return check_after
end

-- Notifies a waiter's client of a grant, and returns the number of receivers. The message is
-- "<holder in hex> <token> <token count> <1 if others wait, else 0> <claim time, ms> <server time, µs>".
local function publish_hand_off(waiter, token, count, contended)
  local words = {hex(waiter.holder), token, count, contended and '1' or '0', waiter.claim, time}
  return publish(waiter.channel, table.concat(words, ' '))
end

-- Replaces a value and keeps its expiry. A release must succeed on a server that is out of memory, but such a server
-- refuses a script whose first write is a SET. A ZREM that removes nothing then serves as the first write.
-- Only a legacy lock needs to name the key of its queue.
local function overwrite(key, value, queue_key)
  if try('SET', key, value, 'KEEPTTL').err then
    try('ZREM', queue_key or key .. ':wait', '')
    call('SET', key, value, 'KEEPTTL')
  end
end

-- Turns the results of pcall into one line of the reply.
local function reply_line(succeeded, result)
  return succeeded and result
    or '-' .. string.gsub(type(result) == 'table' and result.err or tostring(result), '[\r\n]', ' ')
end

return {
  RETENTION = RETENTION, add = add, greater = greater, next_token = next_token, hex = hex, enqueue = enqueue,
  publish = publish, publish_hand_off = publish_hand_off, overwrite = overwrite, reply_line = reply_line,
}
