-- Runs a batch of commands on locks, in order. A command that fails does not affect the others. A grant is a single
-- write, so a failed attempt has granted nothing.
--
-- KEYS   the key of each command, then the other keys that the batch may touch. <prefix>:watched comes last, unless
--        the server has shards. lock-rules.lua describes the stored values.
-- ARGV   one argument per command. A holder has 16 bytes, and the retention has 7 digits, in seconds.
--          <holder>                    release
--          <holder>-                   leave the queue, or release
--          <holder><retention><terms>  attempt; without terms, the terms of the previous attempt apply
--          !                           heartbeat; its key is the client's channel
--          ?                           check a lock that a heartbeat has reported as due
--        The terms are "<key expiry, ms> <token floor> <token count> ". An attempt that joins the queue adds
--        "<check interval, ms> <claim time, ms> <1 if the client sends heartbeats, else 0> <client's channel>".
--        In a Cluster, a number above 1 in place of the 0 stretches the interval of a quiet waiter by that factor.
-- Reply  one line per command
--          <token>[ <token count> <1 if others wait, else 0>]   granted; " 1 0" is omitted
--          b<remaining ms>                                      busy
--          q<remaining ms> <next check, ms> <server time, µs>   queued
--          1 or 0                                               released, or not held
--          d[ <key in hex>]...                                  heartbeat, with the locks that are due
--          -<code> <text>                                       failed
--        The lines of publish.lua follow.
--
-- A lean batch has several commands, and declares no queue or shared key. It ends before the first command that needs
-- more than the fast path, so its reply can have fewer lines. The client repeats the rest with all keys.
--
-- This file is the fast path: it takes and releases an uncontended lock, and confirms a hand-off of one token, because
-- the new holder's work waits for that. It passes all other cases to lock-rules.lua.
-- Every string, table and function costs server time, so the fast path recognises its cases by lengths and offsets.
-- Redis has no loadfile: RedisScript replaces each call of it with the file's text, as a function.

local try, find, match, sub = redis.pcall, string.find, string.match, string.sub
local keys, commands, count = KEYS, ARGV, #ARGV
local time    -- server time in µs, 16 digits; read once per batch
local terms   -- the last argument that had terms
local expiry  -- the key expiry in these terms, if they ask for one token without a floor
local execute -- lock-rules.lua, once it is needed

for i = 1, count do
  local key, command = keys[i], commands[i]
  local value, reply = try('GET', key), '1'
  local size = value and #value -- 0 for an error
  local is_own_release = #command == 16 and size == 43 and find(value, command, 21, true) == 21
  if not is_own_release or try('SET', key, sub(value, 1, 17) .. sub(command, 1, 3), 'KEEPTTL').err then
    if not time then
      local now = try('TIME')
      local micros = now[2]
      time = micros and now[1] .. (#micros == 6 and micros or sub('00000' .. micros, -6))
    end
    if #command > 23 then
      terms, expiry = command, match(command, '^(%d+) 0 1 ', 24)
      command = sub(command, 1, 23)
    end
    local released_by = expiry and time and #command == 23 -- if the lock is free, and the time is a new token
      and (not value and not loadfile('in-use.lua')(key .. ':permits', time) and '-...'
        or size == 20 and value < time and match(value, '^[0-9]+(%-...)$'))
    if released_by and not try('PSETEX', key, expiry, time .. released_by .. command).err then
      reply = time
    elseif (size == 43 or size == 44) and expiry and time and #command == 23 and find(value, command, 21, true) == 21
      and (tonumber(try('PTTL', key)) or 0) > sub(command, 17) * 1000 and not try('PSETEX', key, expiry, value).err then
      reply = sub(value, 1, 16) .. (size == 44 and ' 1 1' or '') -- the holder's running lease keeps its token
    elseif count > 1 and sub(keys[#keys], -8) ~= ':watched' then
      return table.concat(commands, '\n', 1, i - 1)
    else
      execute = execute or loadfile('lock-rules.lua')(time)
      reply = execute(key, value, command, terms)
    end
  end
  if count == 1 then
    return reply .. UNSENT
  end
  commands[i] = reply -- a new table would have to grow
end
return table.concat(commands, '\n') .. UNSENT
