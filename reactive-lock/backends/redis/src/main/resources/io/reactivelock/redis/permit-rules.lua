-- All permit commands beyond the fast path of permits.lua. Returns two functions: one executes a command, and
-- the other a series of commands on one name.
--
-- The value of a name's key. Moments are server times in µs, and have 16 digits, so they compare as strings.
--   <last token>-<released by>                                 all permits are free
--   <token>+<released by><holder><lease end> <count> <limit>   one holder; only the fast path writes this form
--   <last token> <limit> <permits taken> <earliest lease end, or nothing> <1 with waiters, else 0><released by><leases>
-- Each lease is "<holder><lease end> <count> <token>;". An ended lease stays until an attempt needs its permits.
-- <released by> is the last holder that released; it answers a repeated release.
--
-- The hash <key>:waiters has three kinds of entries:
--   a waiter                        as in queue.lua, with the details "<count> <token floor> <claim time> <retention>
--                                   <1 if one server has all keys and clients, else 0> <channel>"
--   a holder after a hand-off       "<end of its claim time> <time of the hand-off> <channel>"
--   a channel that missed a grant   "<time of that hand-off>"; its waiters are skipped until their next attempt

local time, has_lock = ... -- server time in µs, 16 digits; a function of permits.lua
local queue = loadfile('queue.lua')(time)

local NO_HOLDER = '................'
local MAX_PLACE = 32       -- waiters further back check as often as this one, so that a dead client is found in time
local SUBSCRIBE_TIME = 1e6 -- a client that has not subscribed so many µs after its attempt is dead
local MAX_GRANTS = 1000    -- how many waiters one command serves; the next command serves the rest

local call, try = redis.call, redis.pcall
local find, match, sub, format = string.find, string.match, string.sub, string.format

-- Returns the permits of one name. lock.leases stays a string, because a table per lease would make every command slow
-- on a name with many holders. lock.served collects the waiters that still have to be notified of their grants.
local function read(key, value)
  if value and value.err then
    error(value.err, 0)
  end
  local token, released_by = match(value or '0-' .. NO_HOLDER, '^(%d+)%-(................)$')
  local limit, taken, earliest_end, mark, leases = nil, 0, '', '0', ''
  if value and sub(value, 17, 17) == '+' then
    local holder
    token, released_by, holder, earliest_end, taken, limit =
      match(value, '^(%d+)%+(................)(................)(%d+) (%d+) (%d+)$')
    leases = token and holder .. earliest_end .. ' ' .. taken .. ' ' .. token .. ';'
  elseif not token then
    local offset
    token, limit, taken, earliest_end, mark, released_by, offset =
      match(value, '^(%d+) (%d+) (%d+) (%d*) ([01])(................)()')
    leases = token and sub(value, offset)
  end
  if not token then
    error('FOREIGNKEY the key is not of permits', 0)
  end
  return {
    key = key, stored = value, token = token, limit = tonumber(limit), taken = taken + 0, earliest_end = earliest_end,
    contended = mark == '1', released_by = released_by, leases = leases, served = {},
  }
end

-- Stores the permits. After a grant or a renewal, the key lives for at least expiry ms; it never expires earlier.
local function write(lock, expiry)
  local value = lock.taken == 0 and not lock.contended and lock.token .. '-' .. lock.released_by
    or format('%s %d %d %s %s', lock.token, lock.limit, lock.taken, lock.earliest_end, lock.contended and '1' or '0')
      .. lock.released_by .. lock.leases
  if expiry and call('PTTL', lock.key) < expiry then
    call('PSETEX', lock.key, format('%.0f', expiry), value)
  elseif expiry then
    call('SET', lock.key, value, 'KEEPTTL')
  elseif value ~= lock.stored then
    queue.overwrite(lock.key, value)
  end
  lock.stored = value
end

-- Returns the end, the count and the token of a holder's lease, and the offsets of its start and of the next lease.
local function find_lease(lock, holder)
  local from = find(lock.leases, holder, 1, true)
  if from then
    local lease_end, count, token, to = match(lock.leases, '^(%d+) (%d+) (%d+);()', from + 16)
    return lease_end, count, token, from, to
  end
end

-- Removes a holder's lease, if it has one. Returns its end, its count and its token.
local function remove_lease(lock, holder)
  local lease_end, count, token, from, to = find_lease(lock, holder)
  if lease_end then
    lock.leases, lock.taken = sub(lock.leases, 1, from - 1) .. sub(lock.leases, to), lock.taken - count
    lock.earliest_end = '' -- unknown until remove_ended_leases needs it
  end
  return lease_end, count, token
end

local lease_ends = {} -- by lease time, because formatting a number is slow

-- Adds a lease, and returns its end.
local function add_lease(lock, holder, count, lease_time, token)
  local lease_end = lease_ends[lease_time] or format('%.0f', time + lease_time * 1000)
  lease_ends[lease_time] = lease_end
  if lock.leases == '' or lock.earliest_end ~= '' and lease_end < lock.earliest_end then
    lock.earliest_end = lease_end
  end
  lock.leases = lock.leases .. holder .. lease_end .. ' ' .. count .. ' ' .. token .. ';'
  lock.taken = lock.taken + count
  return lease_end
end

-- Skips all waiters of a client that missed a hand-off, because each of them would cost the others a claim time.
-- If the client is alive, the message "?" makes its waiters repeat their attempts at once.
local function skip_client(lock, channel, missed_at)
  local waiters = lock.key .. ':waiters'
  call('HSET', waiters, channel, missed_at)
  if call('PTTL', waiters) < 0 then
    call('PEXPIRE', waiters, queue.RETENTION)
  end
  queue.publish(channel, '?')
end

-- Removes the leases that have ended, and finds the earliest end of the others. A lease that ended with its claim time
-- is a missed hand-off, unless its client is alive: live_channel is the channel of the current attempt.
local function remove_ended_leases(lock, live_channel)
  if lock.earliest_end > time then
    return
  end
  local kept, taken, earliest = {}, 0, ''
  for holder, lease_end, count, token in string.gmatch(lock.leases, '(................)(%d+) (%d+) (%d+);') do
    if lease_end > time then
      kept[#kept + 1] = holder .. lease_end .. ' ' .. count .. ' ' .. token .. ';'
      taken, earliest = taken + count, (earliest == '' or lease_end < earliest) and lease_end or earliest
    elseif lock.contended then
      local waiters = lock.key .. ':waiters'
      local claim_end, handed_at, channel = match(call('HGET', waiters, holder) or '', '^(%d+) (%d+) (%S+)$')
      if claim_end then
        call('HDEL', waiters, holder)
      end
      if claim_end == lease_end and channel ~= live_channel then
        skip_client(lock, channel, handed_at)
      end
    end
  end
  lock.leases, lock.taken, lock.earliest_end = table.concat(kept), taken, earliest
end

-- Removes a waiter from the queue. While others wait, the entry of its hand-off, if any, replaces its own.
local function dequeue(lock, holder, hand_off)
  local wait, waiters = lock.key .. ':wait', lock.key .. ':waiters'
  call('ZREM', wait, holder)
  lock.contended = call('ZCARD', wait) > 0
  if not lock.contended then
    call('PEXPIRE', waiters, 0)
  elseif hand_off then
    call('HSET', waiters, holder, hand_off)
  else
    call('HDEL', waiters, holder)
  end
end

-- Grants free permits to the waiters in order, each for its claim time. Stops and returns true if it is the turn of
-- the asking holder, which gets its full lease time instead.
local function serve_waiters(lock, asking)
  while lock.contended and #lock.served < MAX_GRANTS do
    local waiters = lock.key .. ':waiters'
    local holder = call('ZRANGE', lock.key .. ':wait', 0, 0)[1] or ''
    local last_attempt, dead_after, count, floor, claim, retention, one_server, channel =
      match(call('HGET', waiters, holder) or '', '^(%d+) (%d+) (%d+) (%d+) (%d+) (%d+) (%d) (%S+)$')
    local is_alive = last_attempt
      and (holder == asking or time < dead_after and last_attempt > (call('HGET', waiters, channel) or ''))
    if is_alive and lock.taken + count > lock.limit then
      return false
    elseif is_alive and holder == asking then
      dequeue(lock, holder)
      return true
    end
    local token = is_alive and queue.next_token(lock.token, floor, 1)
    if token then
      lock.token = token
      dequeue(lock, holder, add_lease(lock, holder, count, claim, token) .. ' ' .. time .. ' ' .. channel)
      lock.served[#lock.served + 1] = {
        holder = holder, token = token, claim = claim, expiry = claim + retention, channel = channel,
        one_server = one_server == '1', last_attempt = last_attempt,
      }
    else
      dequeue(lock, holder)
    end
  end
  return false
end

-- Stores the permits, then notifies the served waiters. Takes back each grant whose client does not listen, and returns
-- whether there was one. Only a single server can tell: a Cluster node does not count the receivers on other nodes.
local function write_and_notify(lock, expiry)
  local served, took_back = lock.served, false
  for _, waiter in ipairs(served) do
    expiry = math.max(expiry or 0, waiter.expiry)
  end
  write(lock, expiry)
  lock.served = {}
  for _, waiter in ipairs(served) do
    local receivers = queue.publish_hand_off(waiter, waiter.token, '1', false)
    if receivers == 0 and waiter.one_server and time - waiter.last_attempt > SUBSCRIBE_TIME then
      remove_lease(lock, waiter.holder)
      if lock.contended then
        skip_client(lock, waiter.channel, time)
      end
      took_back = true
    end
  end
  return took_back
end

-- Ends a command: stores and notifies, and serves further waiters with the permits that were taken back.
local function commit(lock, expiry)
  while write_and_notify(lock, expiry) do
    expiry = nil
    serve_waiters(lock)
  end
end

local function parse_attempt(holder, terms)
  local count, limit, lease_time, retention, floor, waiting = match(terms, '^(%d+) (%d+) (%d+) (%d+) (%d+) ?(.*)$')
  return {
    holder = holder, count = count, limit = limit + 0, lease_time = lease_time, retention = retention, floor = floor,
    waiting = waiting, channel = match(waiting, '%S+$'),
  }
end

local arrivals = 0 -- keeps the waiters of a batch in order, although they all arrive at the same time

local function enqueue(lock, request)
  local interval, claim, listener = match(request.waiting, '^(%d+) (%d+) (%d %S+)$')
  local details = table.concat({request.count, request.floor, claim, request.retention, listener}, ' ')
  lock.contended, arrivals = true, arrivals + 1
  return queue.enqueue(lock.key, request.holder, time + arrivals, interval, MAX_PLACE, details)
end

local function grant(lock, request, count, token)
  add_lease(lock, request.holder, count, request.lease_time, token)
  commit(lock, request.lease_time + request.retention)
  return token
end

-- Serves earlier waiters first, and returns whether the attempt may then take its permits.
local function has_turn(lock, request, has_ended_lease)
  local is_first = false
  if lock.contended or has_ended_lease
    or lock.limit and (lock.taken + request.count > lock.limit or lock.limit ~= request.limit) then
    remove_ended_leases(lock, request.channel)
    is_first = serve_waiters(lock, request.holder)
  end
  if lock.taken == 0 and not lock.contended then
    lock.limit = request.limit -- an unused name accepts a new limit
  elseif lock.limit ~= request.limit then
    commit(lock)
    error('LIMIT it is ' .. lock.limit .. ' for those who have or await some, not ' .. request.limit, 0)
  end
  return is_first or not lock.contended and lock.taken + request.count <= lock.limit
end

-- Takes permits. An attempt with a channel joins the queue if it cannot.
local function attempt(lock, request)
  local lease_end, count, token = find_lease(lock, request.holder)
  if lease_end and lease_end > time then -- a repeated attempt keeps its token
    remove_lease(lock, request.holder)
    return grant(lock, request, count, token)
  elseif has_lock(lock.key) then
    error('LOCKNAME a lock has this name', 0)
  end
  local check_after
  repeat
    if has_turn(lock, request, lease_end) then
      token = queue.next_token(lock.token, request.floor, 1)
      if not token then
        commit(lock)
        error('TOKENOVERFLOW there is no token above the last one', 0)
      end
      lock.token = token
      return grant(lock, request, request.count, token)
    end
    check_after = request.channel and enqueue(lock, request)
  until not write_and_notify(lock) -- permits that were taken back may be enough for this attempt
  remove_ended_leases(lock, request.channel) -- finds the earliest end, if it is unknown
  local left = lock.earliest_end == '' and 1 or math.max(1, math.ceil((lock.earliest_end - time) / 1000))
  return check_after and format('q%d %d %s', left, check_after, time) or format('b%d', left)
end

local function renew(lock, holder, lease_time, retention)
  local lease_end, count, token = remove_lease(lock, holder)
  if not lease_end then
    return '0'
  elseif lease_end <= time then
    write(lock) -- makes the loss final, even if the server's clock is set back
    return '0'
  end
  add_lease(lock, holder, count, lease_time, token)
  write(lock, lease_time + retention)
  return '1'
end

local function release(lock, holder, leaves_queue)
  if remove_lease(lock, holder) then
    lock.released_by = holder
    if lock.contended then
      call('HDEL', lock.key .. ':waiters', holder)
    end
  elseif leaves_queue and lock.contended then
    dequeue(lock, holder)
  else
    return lock.released_by == holder and '1' or '0'
  end
  if lock.contended then
    remove_ended_leases(lock)
    serve_waiters(lock)
  end
  commit(lock)
  return '1'
end

-- value is the result of GET: a string, false for a missing key, or a table with an error.
local function execute(key, value, holder, command)
  local lock = read(key, value)
  if #command == 1 then
    return release(lock, holder, command == '!')
  elseif sub(command, 1, 1) == '+' then
    return renew(lock, holder, match(command, '^%+(%d+) (%d+)$'))
  end
  return attempt(lock, parse_attempt(holder, command))
end

-- Grants permits without storing them, if they are free and the holder is new. Returns the token.
local function grant_if_free(lock, holder, request)
  local token = (lock.taken == 0 or lock.limit == request.limit) and lock.taken + request.count <= request.limit
    and not find_lease(lock, holder) and queue.next_token(lock.token, request.floor, 1)
  if token then
    lock.token, lock.limit = token, request.limit
    lock.expiry = math.max(lock.expiry or 0, request.lease_time + request.retention)
    add_lease(lock, holder, request.count, request.lease_time, token)
  end
  return token
end

local contended_key -- has waiters, so the rest of the batch tries no series on it

-- Executes the commands on one name from ARGV[first] on, and stores their result with a single write. Stops before the
-- first command that is neither a plain release nor a plain grant. Returns the replies.
local function execute_series(key, value, first)
  local lock, replies, terms, request = key ~= contended_key and read(key, value), {}, nil, nil
  if not lock or lock.contended or has_lock(key) then
    contended_key = key
    return replies
  end
  for i = first, #ARGV do
    local holder, command, reply = sub(ARGV[i], 1, 16), sub(ARGV[i], 17), nil
    if KEYS[i] ~= key then
      break
    elseif #command == 1 and remove_lease(lock, holder) then
      lock.released_by, reply = holder, '1'
    elseif command == terms or find(command, '^%d') then
      terms, request = command, command == terms and request or parse_attempt(nil, command)
      reply = grant_if_free(lock, holder, request)
    end
    if not reply then
      break
    end
    replies[#replies + 1] = reply
  end
  if #replies > 0 then
    write(lock, lock.expiry)
  end
  return replies
end

return function(key, value, holder, command)
  return queue.reply_line(pcall(execute, key, value, holder, command))
end, function(key, value, first)
  local succeeded, replies = pcall(execute_series, key, value, first)
  return succeeded and replies or {} -- nothing was stored; each command then reports its own error
end
