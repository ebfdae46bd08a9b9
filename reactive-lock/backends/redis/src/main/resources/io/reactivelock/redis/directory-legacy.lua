-- Opens a lock in key format 1 for directory.lua. legacy-keys.lua describes its keys.

local _, tools = ...
local match, sub = string.match, string.sub

return function(key)
  local stem = LEGACY_PREFIX .. ':' .. match(key, '{.*')
  local lock_key, wait_key = stem .. ':lock', stem .. ':wait'
  -- With two keys, a node that lacks one of them during a slot move fails instead of reporting a free lock.
  local found = redis.pcall('MGET', lock_key, stem .. ':token')
  if found.err then
    error(found.err, 0)
  end
  local held, record = found[1], found[2]
  local lock = {limit = 1, holds = {}, queue = record and sub(record, -1) == '+' and wait_key}
  if not held then
    return lock
  end

  local holder, token, block = match(held, '^(%x+):([1-9]%d*)(.*)$')
  local count = holder and #holder == 32 and #token <= 19 and (block == '' and '1' or match(block, '^:([1-9]%d*):%S*$'))
  local ttl = count and redis.call('PTTL', lock_key)
  if not ttl or ttl < 0 then
    return false
  end
  lock.holds[1] = {
    holder = holder, permits = 1, first_token = token, last_token = tools.add(token, count - 1), remaining = ttl,
  }

  function lock.replace(_, successor)
    tools.overwrite(lock_key, successor .. sub(held, 33), wait_key)
  end

  function lock.release()
    loadfile('legacy-keys.lua')().release(holder)
  end

  return lock
end
