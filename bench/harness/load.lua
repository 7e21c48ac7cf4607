-- Generates the requests of one workload from a plan and validates every response.
-- Runs in a single wrk thread. The only argument is the plan, a Lua file.
local ffi = require('ffi')
ffi.cdef[[
  typedef struct { long seconds, micros; } moment;
  int gettimeofday(moment *, void *);
  int getpid(void);
  int kill(int, int);
]]

local plan, serial, startedAt
local random, floor, find, gmatch, sub = math.random, math.floor, string.find, string.gmatch, string.sub
local wrong, firstWrong, sent, calls = 0, nil, 0, 0
local threads = {}

function setup(thread) table.insert(threads, thread) end

-- Zipfian draws by Gray et al., "Quickly generating billion-record synthetic databases" (1994), as in YCSB;
-- a multiplicative hash spreads the popular ranks over all keys.
local function prepareRanks(n)
  local theta, zetan = 0.99, 0
  for i = 1, n do zetan = zetan + 1 / i ^ theta end
  local zeta2 = 1 + 0.5 ^ theta
  local alpha = 1 / (1 - theta)
  local eta = (1 - (2 / n) ^ (1 - theta)) / (1 - zeta2 / zetan)
  return function()
    local u = random()
    local uz = u * zetan
    if uz < 1 then return 0 elseif uz < zeta2 then return 1 end
    return math.min(n - 1, floor(n * (eta * u - eta + 1) ^ alpha))
  end
end

-- Each draw returns a number below `operation.choices`, or that of a key that this round has added.
local draws = {
  uniform = function(operation) return random(0, operation.choices - 1) end,
  zipfian = function(operation) return (operation.rank() * 2654435761) % operation.choices end,
  one = function() return 0 end,
  fresh = function() serial = serial + 1; return serial end,
  each = function(operation) serial = serial + 1; return (serial - 1) % operation.choices end,
  -- YCSB's "latest": the newest keys are the popular ones. The last 1,000 may not be written yet.
  latest = function(operation)
    local added = math.max(0, serial - plan.firstFresh - 1000)
    local number = operation.choices + added - 1 - operation.rank()
    if number < operation.choices then return number end
    return plan.firstFresh + number - operation.choices + 1
  end,
}

local function draw(operation) return draws[operation.draw](operation) * operation.step end

-- Draws a key that the request does not have yet. Gives up if there are too few keys.
local function drawAnother(operation, taken)
  local number
  for _ = 1, 1000 do
    number = draw(operation)
    if not taken[number] then break end
  end
  return number
end

local moment = ffi.new('moment')
local function nowSeconds()
  ffi.C.gettimeofday(moment, nil)
  return tonumber(moment.seconds) + tonumber(moment.micros) / 1e6
end

function init(args)
  plan = dofile(args[1])
  math.randomseed(plan.seed)
  serial = plan.firstFresh
  for _, operation in ipairs(plan.operations) do operation.rank = prepareRanks(operation.choices) end
  filler = plan.filler
  -- These are global, so that `done` can read them.
  trickled, open, elapsed = 0, plan.connections, 0
end

local function text(number, isValue)
  local key = string.format('key%09d', number)
  if isValue then key = key .. filler end
  return key
end

local alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
local function base64(data)
  local out = {}
  for i = 1, #data, 3 do
    local a, b, c = data:byte(i, i + 2)
    local n = a * 65536 + (b or 0) * 256 + (c or 0)
    local function at(shift) local k = floor(n / shift) % 64 + 1; return alphabet:sub(k, k) end
    out[#out + 1] = at(262144) .. at(4096) .. (b and at(64) or '=') .. (c and at(1) or '=')
  end
  return table.concat(out)
end

local prepared = {}
local function encoded(number, isValue)
  local plain = text(number, isValue)
  if not plan.base64 then return plain end
  -- Keys have 12 characters, so a value's base64 is the key's followed by the filler's.
  if not isValue then return base64(plain) end
  prepared.filler = prepared.filler or base64(filler)
  return base64(text(number, false)) .. prepared.filler
end

-- Returns nil when the time is up. The trickle is the plan's last operation. It is sent by the clock, so that every
-- contender gets as many writes.
local function nextOperation()
  calls = calls + 1
  if calls <= 2 then startedAt = nowSeconds() end -- wrk only inspects the first request
  elapsed = nowSeconds() - startedAt
  if plan.trickle and (trickled + 0.5) / plan.trickle < math.min(elapsed, plan.seconds) then
    trickled = trickled + 1
    return plan.operations[#plan.operations]
  end
  if elapsed >= plan.seconds then return nil end
  local r = random()
  for _, operation in ipairs(plan.operations) do
    if r < operation.upTo then return operation end
  end
  return plan.operations[1]
end

-- Leaves a connection idle, and interrupts wrk after the last one. wrk's own time limit would cut off the requests in
-- flight, which understates a slow contender and leaves it working during the next one's round.
local function retire()
  open = open - 1
  if open == 0 then
    wrk.thread:stop()
    ffi.C.kill(ffi.C.getpid(), 2) -- SIGINT
  end
  return ''
end

function request()
  local operation = nextOperation()
  if not operation then return retire() end
  local number, taken = draw(operation), operation.many and {}
  local parts, secrets, out = operation.parts, operation.secrets, {}
  for i = 1, #parts do
    local part = parts[i]
    if part == 1 then
      out[i] = encoded(number, false)
      if taken then taken[number] = true; number = drawAnother(operation, taken) end
    elseif part == 2 then out[i] = encoded(number, true)
    elseif part == 3 and secrets then out[i] = secrets[number % #secrets + 1]
    elseif part == 3 then out[i] = string.format('%s%09d', plan.secret, number % plan.tenants)
    elseif part == 4 then sent = sent + 1; out[i] = string.format('%012d', plan.firstFresh + sent)
    elseif part == 5 then out[i] = encoded(number + operation.span, false)
    else out[i] = part end
  end
  return table.concat(out)
end

local function isRight(status, body)
  if status ~= 200 or find(body, '"errors"', 1, true) then return false end
  for _, operation in ipairs(plan.operations) do
    local good, pairsFound = true, 0
    for _, mark in ipairs(operation.marks) do
      if not find(body, mark) then good = false break end
    end
    if good and operation.pair then
      for key, value in gmatch(body, operation.pair) do
        if sub(value, 1, #key) ~= key then good = false break end
        pairsFound = pairsFound + 1
      end
      if pairsFound < operation.pairs then good = false end
    end
    if good then return true end
  end
  return false
end

function response(status, headers, body)
  if not isRight(status, body) then
    wrong = wrong + 1
    wrongCount = wrong
    if not firstWrong then firstWrong = status .. ' ' .. sub(body, 1, 400); wrongText = firstWrong end
  end
end

function done(summary, latency, requests)
  local bad, example, writes, unanswered, seconds = 0, '', 0, 0, 0
  for _, thread in ipairs(threads) do
    bad = bad + (thread:get('wrongCount') or 0)
    writes, unanswered, seconds = thread:get('trickled'), thread:get('open'), thread:get('elapsed')
    example = thread:get('wrongText') or example
  end
  local e = summary.errors
  io.write(string.format('RESULT %d %d %d %d %d %d %d\n', summary.requests, floor(seconds * 1e6), latency:percentile(50),
    latency:percentile(99), bad, e.connect + e.read + e.write + e.timeout + math.abs(unanswered), writes))
  if bad > 0 then io.write('WRONG ' .. example:gsub('\n', ' ') .. '\n') end
end
