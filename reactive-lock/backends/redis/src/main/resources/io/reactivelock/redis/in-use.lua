-- Returns whether the key of a lock or of permits exists, or would exist without an eviction. A lock and permits with
-- one name would not exclude each other, so each refuses a name while the key of the other exists.

local key, time = ... -- server time in µs

if (tonumber(redis.pcall('PTTL', key)) or 0) > 0 then
  return true
end
local copy = KEEPS_COPIES and redis.pcall('GET', key .. ':copy')
return type(copy) == 'string' and (tonumber(string.match(copy, '^%d+')) or 0) > time / 1000
