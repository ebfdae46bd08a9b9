-- Opens a lock for directory.lua. lock-rules.lua describes its value.

local time, tools = ...
local match, sub = string.match, string.sub

local NO_HOLDER = '...'

return function(key)
  local value = tools.get(key)
  if not value then
    return value
  end
  local token, released_by, rest = match(value, '^([0-9]+)%-(...)(.*)$')
  if not token or #token < 16 or #token > 19 then
    return false
  elseif rest == '' then
    return nil
  end
  local lock = {limit = 1, holds = {}, queue = sub(rest, -1) == '+' and key .. ':wait', binary_queue = true}
  if rest == '+' then
    return lock
  end

  local holder, retention, block = match(rest, '^(................)(%d%d%d%d%d%d%d)([^+]*)%+?$')
  local count = holder and (block == '' and '1' or match(block, '^ ([1-9]%d*) %S*$'))
  local ttl = count and redis.call('PTTL', key)
  if not ttl or ttl < 0 then
    return false
  end
  lock.holds[1] = {
    holder = tools.hex(holder), permits = 1, first_token = token, last_token = tools.add(token, count - 1),
    remaining = ttl - retention * 1000,
  }

  -- The holder may have released an earlier grant. Its memory must not answer this grant's release. (C2)
  function lock.replace(_, successor)
    local memory = released_by == sub(holder, 1, 3) and NO_HOLDER or released_by
    tools.overwrite(key, token .. '-' .. memory .. tools.bytes(successor) .. sub(rest, 17), key .. ':wait')
  end

  function lock.release()
    local reply = loadfile('lock-rules.lua')(time)(key, value, holder)
    if sub(reply, 1, 1) == '-' then
      error(sub(reply, 2), 0)
    end
  end

  return lock
end
