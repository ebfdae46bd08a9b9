-- Opens the permits of one name for directory.lua. permit-rules.lua describes their value.

local time, tools = ...
local match, sub = string.match, string.sub

local NO_HOLDER = '................'

local function new_hold(holder, lease_end, count, token, from, to)
  return {
    holder = tools.hex(holder), permits = count, first_token = token, last_token = token,
    remaining = math.ceil((lease_end - time) / 1000), from = from, to = to,
  }
end

-- Returns the permits, and the offset of <released by>. Each hold has the offsets of its start and of the next lease.
local function read(key, value)
  local token, from, holder, lease_end, count, limit =
    match(value, '^(%d+)%+................()(................)(%d+) (%d+) (%d+)$')
  if token then
    return {limit = limit, holds = {new_hold(holder, lease_end, count, token, from, #value + 1)}}, from - 16
  end
  local mark, memory
  limit, mark, memory, from = match(value, '^%d+ (%d+) %d+ %d* ([01])()................()')
  local holds = {}
  while limit and from <= #value do
    local to
    holder, lease_end, count, token, to = match(value, '^(................)(%d+) (%d+) (%d+);()', from)
    if not holder then
      return nil
    end
    holds[#holds + 1], from = new_hold(holder, lease_end, count, token, from, to), to
  end
  return limit and {limit = limit, holds = holds, queue = mark == '1' and key .. ':wait', binary_queue = true}, memory
end

return function(key)
  local value = tools.get(key)
  if not value then
    return value
  elseif match(value, '^[0-9]+%-................$') then
    return nil
  end
  local lock, memory = read(key, value)
  if not lock then
    return false
  end
  local leases = memory + 16

  -- The holder may have released an earlier grant. Its memory must not answer this grant's release. (C2)
  function lock.replace(hold, successor)
    local holder, released_by = tools.bytes(hold.holder), sub(value, memory, leases - 1)
    tools.overwrite(key, sub(value, 1, memory - 1) .. (released_by == holder and NO_HOLDER or released_by)
      .. sub(value, leases, hold.from - 1) .. tools.bytes(successor) .. sub(value, hold.from + 16), key .. ':wait')
    if lock.queue then
      redis.pcall('HDEL', key .. ':waiters', holder) -- the entry of its hand-off
    end
  end

  -- A release ends the first lease of a holder, and two revoked grants can share a stand-in. So this lease goes first.
  function lock.release(hold)
    local reordered = sub(value, 1, leases - 1) .. sub(value, hold.from, hold.to - 1)
      .. sub(value, leases, hold.from - 1) .. sub(value, hold.to)
    local reply = loadfile('permit-rules.lua')(time)(key, reordered, tools.bytes(hold.holder), '-')
    if sub(reply, 1, 1) == '-' then
      error(sub(reply, 2), 0)
    end
  end

  return lock
end
