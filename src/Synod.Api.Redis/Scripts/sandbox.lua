-- Prepares the libraries of a new interpreter, once, before any script runs.
-- "call" executes a command of Redis: it returns the answer, or nil and the error.
-- A call back from C into Lua cannot be interrupted, so functions that do that are replaced or removed.
local call, to_error, report_caught, report_missing, version = ...
local error, ipairs, type, pairs, next = error, ipairs, type, pairs, next
local setmetatable, raw_tostring, to_text, whole = setmetatable, tostring, __number_to_text, __whole_number
local find, sub, raw_gsub, raw_sort = __raw.find, __raw.sub, string.gsub, table.sort
local pack, unpack, concat, select_count = table.pack, table.unpack, table.concat, __raw.select
local math_type = math.type

-- Converts each value when it is first used, so a large table costs nothing and a frequent match costs once.
local function texts_of(values)
  return setmetatable({}, {
    __index = function(texts, key)
      local text = to_text(values[key]) or false
      texts[key] = text
      return text
    end,
  })
end

function string.gsub(text, pattern, replacement, max)
  if type(replacement) == 'table' then replacement = texts_of(replacement) end
  if type(replacement) ~= 'function' then
    return raw_gsub(to_text(text), to_text(pattern), to_text(replacement), whole(max))
  end
  local parts, position, count = {}, 1, 0
  text, pattern, max = sub(to_text(text), 1), to_text(pattern), whole(max)
  local only_start = sub(pattern, 1, 1) == '^'
  while (not max or count < max) and position <= #text + 1 do
    local found = pack(find(text, pattern, position))
    local first, last = found[1], found[2]
    if not first then break end
    local match = sub(text, first, last)
    local value = replacement(unpack(found.n > 2 and found or { match }, found.n > 2 and 3 or 1))
    parts[#parts + 1] = sub(text, position, first - 1)
    parts[#parts + 1] = value or match
    position = last + 1
    if last < first then
      parts[#parts + 1] = sub(text, first, first)
      position = first + 1
    end
    count = count + 1
    if only_start then break end
  end
  parts[#parts + 1] = sub(text, position)
  return concat(parts), count
end

-- One call of these functions can take very long, and cannot be interrupted in C.
local raw_rep, raw_insert, raw_remove = string.rep, table.insert, table.remove

function string.rep(text, count, separator)
  if text == '' and (separator or '') == '' then return '' end
  return raw_rep(to_text(text), whole(count), to_text(separator))
end

function table.move(from, first, last, target, to)
  to = to or from
  if target > first and target <= last and to == from then
    for i = last - first, 0, -1 do to[target + i] = from[first + i] end
  else
    for i = 0, last - first do to[target + i] = from[first + i] end
  end
  return to
end

function table.insert(list, ...)
  if select_count('#', ...) ~= 2 then return raw_insert(list, ...) end
  local position, value = ...
  position = whole(position)
  local size = #list + 1
  if not math_type(position) then error("bad argument #2 to 'insert' (number expected)", 2) end
  for i = size, position + 1, -1 do list[i] = list[i - 1] end
  list[position] = value
end

function table.remove(list, position)
  local size = #list
  position = whole(position)
  if position == nil or position == size then return raw_remove(list) end
  if position < 1 or position > size then return nil end
  local value = list[position]
  for i = position, size do list[i] = list[i + 1] end
  return value
end

function table.sort(list, before)
  if before == nil then return raw_sort(list) end
  local size, width, from, to = #list, 1, {}, {}
  for i = 1, size do from[i] = list[i] end
  while width < size do
    for start = 1, size, 2 * width do
      local left, middle = start, start + width
      local right, stop = middle, start + 2 * width
      if middle > size + 1 then middle = size + 1 end
      if stop > size + 1 then stop = size + 1 end
      for i = start, stop - 1 do
        if left < middle and (right >= stop or not before(from[right], from[left])) then
          to[i], left = from[left], left + 1
        else
          to[i], right = from[right], right + 1
        end
      end
    end
    from, to, width = to, from, 2 * width
  end
  for i = 1, size do list[i] = from[i] end
end

_G.unpack, table.getn = unpack, function(list) return #list end

function table.maxn(list)
  local max = 0
  for key in next, list do max = math_type(key) and key > max and key or max end
  return max
end

-- Scripts treat the errors of redis.call as texts.
local error_text = {
  __tostring = function(problem) return problem.err end,
  __concat = function(left, right) return tostring(left) .. tostring(right) end,
}

local sha1hex = __sha1hex
local major, minor, patch = version:match('(%d+)%.(%d+)%.(%d+)')
redis = {
  REDIS_VERSION = version, REDIS_VERSION_NUM = whole(major) << 16 | whole(minor) << 8 | whole(patch),
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3, REPL_ALL = 3, REPL_NONE = 0,
  call = function(...)
    local answer, problem = call(...)
    if problem then error(setmetatable(problem, error_text), 0) end
    return answer
  end,
  pcall = function(...)
    local answer, problem = call(...)
    return problem or answer
  end,
  error_reply = function(text) return to_error(to_text(text)) end,
  status_reply = function(text) return { ok = text } end,
  log = function() end,
  replicate_commands = function() return true end,
  set_repl = function() end,
  sha1hex = function(text) return sha1hex((math_type(text) or type(text) == 'string') and to_text(text) or '') end,
  setresp = __setresp,
}

-- A script must not take an error that only Synod has for one that it expects.
local raw_pcall = pcall
local function checked(is_done, ...)
  if not is_done and type((...)) == 'string' then report_caught((...)) end
  return is_done, ...
end
function pcall(...) return checked(raw_pcall(...)) end

string.dump = nil
for _, name in ipairs {
  'io', 'os', 'debug', 'package', 'require', 'coroutine', 'utf8', 'load', 'loadfile', 'dofile', 'collectgarbage',
  'getmetatable', 'setmetatable', 'rawset', 'xpcall', 'print', 'warn', '__whole_number', '__sha1hex', '__setresp',
  '__number_argument', '__raw',
} do
  _G[name] = nil
end

local function reporting(library, prefix)
  return setmetatable(library, {
    __index = function(_, name) report_missing(prefix .. raw_tostring(name)) end,
  })
end

-- Scripts share the libraries, so they must not change them.
local function read_only(library)
  return setmetatable({}, {
    __index = library,
    __newindex = function() error('Attempt to modify a readonly table', 2) end,
  })
end
for _, name in ipairs { 'string', 'table', 'math', 'redis', 'cjson', 'cmsgpack', 'bit', 'struct' } do
  _G[name] = read_only(reporting(_G[name], name .. '.'))
end
local globals = {}
for name, value in pairs(_G) do
  if name ~= '_G' then globals[name] = value end
end
return {
  __index = reporting(globals, ''),
  __newindex = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
}
