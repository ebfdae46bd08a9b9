-- Publishes a message on a client's channel. Returns the number of receivers, or the server's refusal as a table.
--
-- Some Clusters let a script publish only in the slot of its keys. A refused message therefore becomes the line
-- "><channel> <message>" in UNSENT, which RedisScript declares and each script appends to its reply. The client then
-- publishes it.

local channel, message = ...
local receivers = redis.pcall('PUBLISH', channel, message)
if type(receivers) == 'table' then
  UNSENT = UNSENT .. '\n>' .. channel .. ' ' .. message
end
return receivers
