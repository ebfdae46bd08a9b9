-- Renews leases in both key formats. KEYS, ARGV and the reply are as in renew.lua, which LockScripts provides as
-- current(KEYS, ARGV). A lease that has lost either key is lost: a client of that format may have held the lock since.

local renewed = {}
for i = 1, #ARGV / 2 do
  local key, holder, lease = KEYS[i], ARGV[2 * i - 1], ARGV[2 * i]
  local stem = LEGACY_PREFIX .. ':' .. string.match(key, '{.*')
  -- With two keys, a node that lacks one of them during a slot move fails instead of reporting a loss.
  local held = redis.call('MGET', stem .. ':lock', key)[1]
  local is_owner = held
    and string.sub(held, 1, 33) == string.format(string.rep('%02x', 16) .. ':', string.byte(holder, 1, 16))
  renewed[i] = is_owner and current({key, KEYS[#KEYS]}, {holder, lease}) == '1'
    and redis.call('PEXPIRE', stem .. ':lock', lease) or 0
end
return table.concat(renewed)
