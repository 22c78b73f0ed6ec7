-- Lets the standard library convert its arguments as Lua 5.1 does, where every number is a double. A text counts as a
-- number and a number as a text, and a fraction is cut off where a function needs an integer.
-- It runs once in a new interpreter, before libraries.lua. Every call counts against the limits of a script, so the
-- usual arguments take the shortest way.
local error, type, raw_select, raw_tonumber, raw_tostring = error, type, select, tonumber, tostring
local math_type, floor, ceil, huge, log, atan, fmod = math.type, math.floor, math.ceil, math.huge, math.log, math.atan,
  math.fmod
local format, gmatch, gsub, find, match, lower = string.format, string.gmatch, string.gsub, string.find, string.match,
  string.lower
local pack, unpack, concat = table.pack, table.unpack, table.concat

-- Lua 5.1 shows 14 digits. An exact whole number keeps all, because scripts for Synod 0.1.0 build unique names of them.
local function text(value)
  if math_type(value) ~= 'float' then return value end
  return format(value % 1 == 0 and value > -2 ^ 53 and value < 2 ^ 53 and '%d' or '%.14g', value)
end

-- Lua 5.1 reads these words with C's strtod, and Redis writes infinite scores so. Lua 5.4 refuses them.
local words = { inf = huge, infinity = huge, nan = math.abs(0 / 0) }

local function number_of_word(value)
  if type(value) ~= 'string' then return nil end
  local sign, word = match(value, '^%s*([-+]?)([IiNn]%a%a+)%s*$')
  local number = word and words[lower(word)]
  return number and (sign == '-' and -number or number)
end

-- Returns an argument as a number, or raises an error at the line that has called the function.
local function number(value, index, name)
  return raw_tonumber(value) or number_of_word(value)
    or error(format("bad argument #%d to '%s' (number expected, got %s)", index, name, type(value)), 3)
end

-- A value that is no number stays as it is, so that the function refuses it.
local function whole(value)
  if not value or math_type(value) == 'integer' then return value end
  local converted = raw_tonumber(value)
  if not converted then return value end
  return converted >= 0 and floor(converted) or ceil(converted)
end

__number_to_text, __whole_number, __number_argument = text, whole, number

-- The other files use these where they need no conversion.
__raw = {
  tonumber = raw_tonumber, select = raw_select, floor = floor, format = format, gmatch = gmatch, find = find,
  sub = string.sub, unpack = unpack, concat = concat,
}

function __remainder(left, right) return left - left / right // 1 * right end

function tostring(value) return raw_tostring(text(value)) end

function tonumber(value, base)
  if base == nil or whole(base) == 10 then return raw_tonumber(value) or number_of_word(value) end
  value, base = math_type(value) and raw_tostring(text(value)) or value, whole(base)
  if base == 16 and type(value) == 'string' then value = gsub(value, '^(%s*[-+]?)0[xX](%x)', '%1%2') end
  return raw_tonumber(value, base)
end

function select(index, ...) return raw_select(index == '#' and index or whole(index), ...) end

for _, name in ipairs {
  'abs', 'acos', 'asin', 'ceil', 'cos', 'deg', 'exp', 'floor', 'modf', 'rad', 'sin', 'sqrt', 'tan',
} do
  local raw = math[name]
  math[name] = function(x) return raw(math_type(x) and x or number(x, 1, name)) end
end

-- Lua 5.4 compares the arguments as they are, so '99' would be above '100'.
for _, name in ipairs { 'max', 'min' } do
  local raw, is_max = math[name], name == 'max'
  math[name] = function(...)
    local x, y = ...
    if raw_select('#', ...) == 2 and math_type(x) and math_type(y) then
      return (is_max and x < y or not is_max and y < x) and y or x
    end
    local values = pack(...)
    for i = 1, values.n do values[i] = raw_tonumber(values[i]) or number(values[i], i, name) end
    return raw(unpack(values, 1, values.n))
  end
end

-- Lua 5.1 has no second argument here. Scripts for Lua 5.4 keep it.
function math.log(x, base) return log(number(x, 1, 'log'), base) end
function math.atan(y, x) return atan(number(y, 1, 'atan'), x) end

function math.log10(x) return log(number(x, 1, 'log10'), 10) end
function math.atan2(y, x) return atan(number(y, 1, 'atan2'), number(x, 2, 'atan2')) end
function math.pow(x, y) return number(x, 1, 'pow') ^ number(y, 2, 'pow') end

-- Lua 5.4 raises an error for the integer 0 as divisor.
function math.fmod(x, y) return fmod(number(x, 1, 'fmod'), (y == 0 or y == '0') and 0.0 or number(y, 2, 'fmod')) end
math.mod = math.fmod

for _, name in ipairs { 'len', 'lower', 'upper', 'reverse' } do
  local raw = string[name]
  string[name] = function(subject) return raw(text(subject)) end
end
for _, name in ipairs { 'sub', 'byte' } do
  local raw = string[name]
  string[name] = function(subject, first, last) return raw(text(subject), whole(first), whole(last)) end
end
for _, name in ipairs { 'find', 'match', 'gmatch' } do
  local raw = string[name]
  string[name] = function(subject, pattern, first, plain)
    subject = text(subject)
    if first then
      -- Lua 5.1 moves a start beyond the end to the end.
      local after = #(math_type(subject) and raw_tostring(subject) or subject) + 1
      first = whole(first)
      if math_type(first) and first > after then first = after end
    end
    return raw(subject, text(pattern), first, plain)
  end
end
string.gfind = string.gmatch

local function with_whole_numbers(raw)
  return function(...)
    local values = pack(...)
    for i = 1, values.n do values[i] = whole(values[i]) end
    return raw(unpack(values, 1, values.n))
  end
end
string.char, math.random = with_whole_numbers(string.char), with_whole_numbers(math.random)
math.randomseed = with_whole_numbers(math.randomseed)

local function format_converted(form, values)
  local index = 0
  for letter in gmatch(form, '%%[-+ #0-9.]*(.)') do
    if letter ~= '%' then
      index = index + 1
      local value = values[index]
      if letter == 's' or letter == 'q' then
        values[index] = math_type(value) and raw_tostring(text(value)) or value
      elseif find('diuoxXc', letter, 1, true) then
        values[index] = whole(value)
      else
        values[index] = number_of_word(value) or value
      end
    end
  end
  return format(form, unpack(values, 1, values.n))
end

function string.format(form, ...)
  local values = pack(...)
  form = text(form)
  if find(form, '%q', 1, true) then return format_converted(form, values) end
  for i = 1, values.n do
    local value = values[i]
    local kind = math_type(value)
    if kind == 'float' and value % 1 == 0 and value > -2 ^ 53 and value < 2 ^ 53 then
      values[i] = value | 0
    elseif kind ~= 'integer' and (raw_tonumber(value) or find(form, '%%[-+ #0-9.]*[eEfgG]')) then
      return format_converted(form, values)
    end
  end
  return format(form, unpack(values, 1, values.n))
end

function table.concat(list, separator, first, last)
  first, last = whole(first), whole(last)
  local joined = concat(list, text(separator), first, last)
  if not find(joined, '.0', 1, true) and not find(joined, 'e+1', 1, true) then return joined end
  local texts = {}
  first, last = first or 1, last or #list
  for i = first, last do texts[i] = text(list[i]) end
  return concat(texts, text(separator), first, last)
end

function table.unpack(list, first, last) return unpack(list, whole(first), whole(last)) end
