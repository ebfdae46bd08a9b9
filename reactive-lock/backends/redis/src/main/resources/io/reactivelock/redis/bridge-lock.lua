-- Runs the commands of lock.lua on both key formats, each in one atomic step. KEYS, ARGV and the reply are as in
-- lock.lua, without heartbeats. LockScripts provides lock.lua as lock(KEYS, ARGV), and legacy-keys.lua as
-- legacy_lock(key).
--
-- A holder takes the legacy lock first, and keeps it while it waits for the current lock. The fixed order rules out
-- deadlock, and the waiter always has a place in one of the two queues, so clients of neither format can starve it.
-- A hand-off grants one format only. The waiter has to confirm it with another attempt.

local match, sub, format = string.match, string.sub, string.format

-- Runs one command on the current format. Its unsent messages stay in UNSENT until the end of the batch.
local function current(keys, commands)
  return match(lock(keys, commands), '^[^\n]*')
end

local function minus_one(digits)
  local head, digit, zeros = match(digits, '^(%d*)([1-9])(0*)$')
  return match(head .. (digit - 1) .. string.rep('9', #zeros), '^0?(%d+)$')
end

local function attempt(key, legacy, holder, hex, retention, terms)
  local lives, floor, wanted, queue = match(terms, '^(%d+) (%d+) (%d+) (.*)$')
  local interval, claim, one_master, channel = match(queue, '^(%d+) (%d+) (%d) (%S+)$')
  local lease = format('%.0f', lives - retention * 1000)

  local taken_now = legacy.take(hex, lease)
  local legacy_token = legacy.token_of(hex)
  if not legacy_token then
    -- A waiter that lost the legacy lock in a pause must not block its successor.
    current({key, KEYS[#KEYS]}, {holder .. '-'})
    return interval and legacy.enqueue(hex, interval, claim, channel, one_master)
      or format('b%.0f', legacy.remaining())
  end

  floor = legacy.greater(legacy_token, floor) and minus_one(legacy_token) or floor
  local command = holder .. retention .. table.concat({lives, floor, wanted, queue}, ' ')
  local reply = current({key, KEYS[#KEYS]}, {command})
  local token = match(reply, '^%d+')
  if token and legacy.greater(legacy_token, token) then
    -- The grant is older than the legacy lock, so a client of format 1 may have had a higher token in between.
    local left = current({key, KEYS[#KEYS]}, {holder .. '-'})
    reply = sub(left, 1, 1) == '-' and left or current({key, KEYS[#KEYS]}, {command})
    token = match(reply, '^%d+')
  end

  if token then
    local tokens = match(reply, '^%d+ (%d+)') or '1'
    legacy.store(hex, lease, token, tokens, channel or '')
    return legacy.has_waiters() and token .. ' ' .. tokens .. ' 1' or reply
  elseif sub(reply, 1, 1) == 'q' then
    legacy.keep_for_waiter(match(reply, '^q%d+ (%d+)'))
  elseif taken_now then -- otherwise the legacy lock may belong to a lease that an earlier attempt delivered
    legacy.pass_on()
  end
  return reply
end

local function run(key, command, terms)
  local legacy, holder = legacy_lock(key), sub(command, 1, 16)
  local hex = format(string.rep('%02x', 16), string.byte(holder, 1, 16))
  if #command > 17 then
    return attempt(key, legacy, holder, hex, sub(command, 17, 23), terms)
  end
  local reply = current({key, KEYS[#KEYS]}, {command})
  if #command == 17 then
    legacy.leave(hex)
  elseif not legacy.release(hex) and reply == '1' then
    return '0'
  end
  return reply
end

local replies, terms = {}, nil
for i, command in ipairs(ARGV) do
  terms = #command > 23 and sub(command, 24) or terms
  local done, reply = pcall(run, KEYS[i], command, terms)
  replies[i] = done and reply
    or '-' .. string.gsub(type(reply) == 'table' and reply.err or tostring(reply), '[\r\n]', ' ')
end
return table.concat(replies, '\n') .. UNSENT
