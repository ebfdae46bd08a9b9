-- Runs a batch of an operator's commands on locks or on permits, in order. A command that fails does not affect the
-- others. No client runs this script to take or keep a lock.
--
-- KEYS   as in lock.lua or permits.lua
-- ARGV   one argument per command; holders are in hex
--          inspect                                   fails on a foreign key
--          list                                      skips a foreign key
--          revoke <holder> <stand-in> <last token>
--          release <holder> <stand-in> <last token>
-- Reply  one line per command
--          <limit> <waiters>, then a word for each hold and for each of the first waiters:
--            h<holder>,<permits>,<last token>,<remaining ms>,<age in µs, or nothing>
--            w<holder>,<time in the queue, µs>
--          1                  the stand-in has the grant; only for revoke
--          0                  any other result
--          -<code> <text>     failed
--
-- RedisDirectory provides FORMATS, the files for the backend's key formats. Each file returns a function that opens a
-- key. The result is false for a foreign value, nil for a plain free lock, or a table:
--   limit, holds            a hold has holder, permits, first_token, last_token and remaining, which is 0 or less once
--                           its lease has ended
--   queue, binary_queue     the key of the queue while there are waiters, and whether its holders are bytes
--   replace(hold, holder)   gives a hold to another holder
--   release(hold)           runs the ordinary release of a hold

local SHOWN_WAITERS = 10

local call, try, format = redis.call, redis.pcall, string.format
local now = call('TIME')
local time = now[1] .. string.sub('00000' .. now[2], -6)
local queue = loadfile('queue.lua')(time)

local tools = {add = queue.add, hex = queue.hex, overwrite = queue.overwrite}

function tools.bytes(hex)
  return (string.gsub(hex, '..', function(digits) return string.char(tonumber(digits, 16)) end))
end

-- Returns a key's value, nil if the key is missing, or false if it has another type.
function tools.get(key)
  local value = try('GET', key)
  if not value or not value.err then
    return value or nil
  elseif not string.find(value.err, 'WRONGTYPE', 1, true) then
    error(value.err, 0)
  end
  return false
end

local openers = {}
for i, file in ipairs(FORMATS) do
  openers[i] = file(time, tools)
end

-- A token is the server time of its grant, unless it had to exceed a later one. It is then ahead of the clock.
local function age(token)
  return #token == #time and token <= time and format('%.0f', time - token) or ''
end

local function add_holds(words, lock)
  for _, hold in ipairs(lock.holds) do
    if hold.remaining > 0 then
      words[#words + 1] = format('h%s,%s,%s,%.0f,%s',
        hold.holder, hold.permits, hold.last_token, hold.remaining, age(hold.first_token))
    end
  end
end

-- Adds the first waiters, and returns the length of the queue. A foreign value counts as an empty queue.
local function add_waiters(words, lock, room)
  local length = try('ZCARD', lock.queue)
  if type(length) == 'table' then
    return string.find(length.err, 'WRONGTYPE', 1, true) and 0 or error(length.err, 0)
  end
  local first = call('ZRANGEBYSCORE', lock.queue, '-inf', '+inf', 'WITHSCORES', 'LIMIT', 0, math.max(0, room))
  for i = 1, #first, 2 do
    local holder = lock.binary_queue and queue.hex(first[i]) or first[i]
    if #holder == 32 and not string.find(holder, '%X') then
      words[#words + 1] = format('w%s,%.0f', holder, math.min(math.max(0, time - first[i + 1]), time))
    end
  end
  return length
end

-- A bridge keeps the legacy lock while it waits for the current one. So the first format with a hold names the real
-- holder, and its waiters are the next ones.
local function describe(key, is_strict)
  local words, has_holder, limit, waiting = nil, false, nil, 0
  for _, open in ipairs(openers) do
    local lock = open(key)
    if lock == false and is_strict then
      error('FOREIGNKEY the key is not of a lock', 0)
    elseif lock then
      words, limit = words or {''}, lock.limit
      if not has_holder then
        local before = #words
        add_holds(words, lock)
        has_holder = #words > before
      end
      waiting = waiting + (lock.queue and add_waiters(words, lock, SHOWN_WAITERS - waiting) or 0)
    end
  end
  return (has_holder or waiting > 0) and limit .. ' ' .. waiting .. table.concat(words, ' ') or '0'
end

-- An ended lease is taken from its holder too: a late renewal could revive it.
local function change(key, action, holder, stand_in, token)
  local reply = '0'
  for _, open in ipairs(openers) do
    local lock = open(key)
    for _, hold in ipairs(lock and lock.holds or {}) do
      if hold.last_token == token and action == 'release' and hold.holder == stand_in then
        lock.release(hold)
      elseif hold.last_token == token and action == 'revoke' and (hold.holder == holder or hold.holder == stand_in) then
        lock.replace(hold, stand_in)
        reply = hold.remaining > 0 and '1' or reply
      end
    end
  end
  return reply
end

local function execute(key, command)
  if command == 'list' or command == 'inspect' then
    return describe(key, command == 'inspect')
  end
  return change(key, string.match(command, '^(%l+) (%x+) (%x+) (%S+)$'))
end

local replies = {}
for i, command in ipairs(ARGV) do
  replies[i] = queue.reply_line(pcall(execute, KEYS[i], command))
end
return table.concat(replies, '\n') .. UNSENT
