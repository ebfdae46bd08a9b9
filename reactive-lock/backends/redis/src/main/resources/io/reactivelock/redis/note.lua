-- Writes a lock's note, unless a later holder has written one.
--
-- KEYS  the note: "<token> <server time of this token's first note, µs> <text>"
-- ARGV  token, text, how long the note is kept in ms
-- Reply: 1, or 0 if there is a note with a higher token.

local stored, token, text = redis.call('GET', KEYS[1]), ARGV[1], ARGV[2]
local last, since
if stored then
  last, since = string.match(stored, '^(%d+) (%d+) ')
  if not last then
    return {err = 'FOREIGNKEY the key is not of a note'} -- redis.error_reply would prepend ERR since Redis 7
  elseif #last > #token or #last == #token and last > token then
    return '0'
  end
end
if last ~= token then
  local now = redis.call('TIME')
  since = now[1] .. string.format('%06d', now[2])
end
redis.call('PSETEX', KEYS[1], ARGV[3], token .. ' ' .. since .. ' ' .. text)
return '1'
