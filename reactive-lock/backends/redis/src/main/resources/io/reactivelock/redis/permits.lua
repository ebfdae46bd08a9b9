-- Runs a batch of commands on permits, in order. A command that fails does not affect the others. A grant is a single
-- write, so a failed attempt has granted nothing.
--
-- KEYS   the key of each command, then the keys of their queues and of the locks with their names. permit-rules.lua
--        describes the stored values.
-- ARGV   one argument per command. A holder has 16 bytes, and times are in ms.
--          <holder>-                                                        release
--          <holder>!                                                        leave the queue, or release
--          <holder>+<lease time> <retention>                                renew
--          <holder><count> <limit> <lease time> <retention> <token floor>   attempt
--        An attempt that joins the queue adds
--        " <check interval> <claim time> <1 if one server has all keys and clients, else 0> <client's channel>".
-- Reply  one line per command, as in lock.lua
--
-- This file is the fast path: it serves the only holder of a name, and passes all other cases to permit-rules.lua.

local try, sub = redis.pcall, string.sub
local replies = {}
local time                 -- server time in µs, 16 digits; read once per batch
local terms, lease, expiry -- the last terms for a free name, and their lease and key expiry; nil with a token floor
local execute, series      -- permit-rules.lua, once it is needed

local function has_lock(key)
  return loadfile('in-use.lua')(sub(key, 1, -#':permits' - 1), time)
end

while #replies < #ARGV do
  local i = #replies + 1
  local key, command = KEYS[i], ARGV[i]
  local holder, value, reply = sub(command, 1, 16), try('GET', key), '1'
  local is_sole_release = #command == 17 and value and #value > 66
    and sub(value, 17, 17) == '+' and sub(value, 34, 49) == holder
  if not is_sole_release or try('SET', key, sub(value, 1, 16) .. '-' .. holder, 'KEEPTTL').err then
    if not time then
      local now = redis.call('TIME')
      time = now[1] .. sub('00000' .. now[2], -6)
    end
    local is_free = not value or #value == 33 and value < time and string.find(value, '^%d+%-')
    if is_free and sub(command, 17) ~= terms then
      terms = sub(command, 17)
      local count, limit, lease_time, retention = string.match(terms, '^(%d+) (%d+) (%d+) (%d+) 0')
      lease = count and string.format('%.0f %s %s', time + lease_time * 1000, count, limit)
      expiry = count and string.format('%.0f', lease_time + retention)
    end
    if is_free and lease and not has_lock(key) and not try('PSETEX', key, expiry,
        time .. '+' .. (value and sub(value, 18) or '................') .. holder .. lease).err then
      reply = time
    else
      if not execute then
        execute, series = loadfile('permit-rules.lua')(time, has_lock)
      end
      for offset, line in ipairs(KEYS[i + 1] == key and series(key, value, i) or {}) do
        replies[i + offset - 1] = line
      end
      reply = replies[i] or execute(key, value, holder, sub(command, 17))
    end
  end
  replies[i] = reply
end
return table.concat(replies, '\n') .. UNSENT
