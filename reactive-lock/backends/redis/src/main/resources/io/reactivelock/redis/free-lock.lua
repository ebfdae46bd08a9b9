-- Takes one free lock, as the fast path of lock.lua does. It needs no queue keys and no terms, which cost the server
-- more than the grant itself. In all other cases it changes nothing, and the client sends the attempt to lock.lua.
--
-- KEYS   the lock; lock-rules.lua describes its value
-- ARGV   <holder><retention>, and the key's expiry in ms
-- Reply  the stored value, which starts with the token; or nil

local call, key = redis.call, KEYS[1]
local value, released_by = call('GET', key), '-...'
if value then
  released_by = #value == 20 and string.match(value, '^[0-9]+(%-...)$') -- a range is cheaper than %d
end
if not released_by then
  return nil
end

local now = call('TIME')
local seconds, micros = now[1], now[2]
if #micros < 6 then
  micros = string.sub('00000' .. micros, -6)
end
if value and value >= seconds .. micros then -- the time is not a new token
  return nil
end

local held = seconds .. micros .. released_by .. ARGV[1]
call('PSETEX', key, ARGV[2], held)
return held
