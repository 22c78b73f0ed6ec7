-- The libraries that Redis adds to Lua. It runs once in a new interpreter, between conversions.lua and sandbox.lua.
-- Each function in "native" returns true and its results, or false and an error.
local native = ...
local error, tostring, to_number, tonumber = error, tostring, __number_argument, __raw.tonumber
local whole, math_type, floor, huge = __whole_number, math.type, __raw.floor, math.huge
local format, gmatch, find, sub, rep = __raw.format, __raw.gmatch, __raw.find, __raw.sub, string.rep
local pack_bytes, unpack_bytes = string.pack, string.unpack
local pack, unpack, concat = table.pack, __raw.unpack, __raw.concat

local function text(value) return math_type(value) and tostring(value) or value end

local function checked(is_done, ...)
  if not is_done then error((...), 2) end
  return ...
end

local function raising(raw) return function(...) return checked(raw(...)) end end

cjson = { encode = raising(native.json_encode), decode = raising(native.json_decode), null = native.json_null }
cmsgpack = {
  pack = raising(native.message_pack),
  unpack = function(data) return checked(native.message_unpack(text(data))) end,
}
__sha1hex, __setresp = raising(native.sha1hex), raising(native.setresp)

-- The library bit computes with 32 bits, and its results have a sign.
local function bits(value)
  local number = tonumber(value) or to_number(value, 1, 'bit')
  if math_type(number) == 'float' then
    -- This sum rounds to the nearest even number, and has the low bits at the end of its mantissa.
    number = unpack_bytes('<i8', pack_bytes('<d', number + 6755399441055744.0))
  end
  return number & 0xFFFFFFFF
end

local function signed(number) return ((number & 0xFFFFFFFF) ~ 0x80000000) - 0x80000000 end

local function folding(step)
  return function(first, ...)
    local result, others = bits(first), pack(...)
    for i = 1, others.n do result = step(result, bits(others[i])) end
    return signed(result)
  end
end

local function shifting(step) return function(value, count) return signed(step(bits(value), bits(count) & 31)) end end

bit = {
  tobit = function(value) return signed(bits(value)) end,
  bnot = function(value) return signed(~bits(value)) end,
  bswap = function(value) return (unpack_bytes('<i4', pack_bytes('>I4', bits(value)))) end,
  band = folding(function(x, y) return x & y end),
  bor = folding(function(x, y) return x | y end),
  bxor = folding(function(x, y) return x ~ y end),
  lshift = shifting(function(x, count) return x << count end),
  rshift = shifting(function(x, count) return x >> count end),
  arshift = shifting(function(x, count) return signed(x) >> count end),
  rol = shifting(function(x, count) return x << count | x >> 32 - count end),
  ror = shifting(function(x, count) return x >> count | x << 32 - count end),
  tohex = function(value, digits)
    digits = digits and signed(bits(digits)) or 8
    local all = format(digits < 0 and '%08X' or '%08x', bits(value))
    return digits == 0 and '' or sub(all, digits < 0 and digits or -digits)
  end,
}

local sizes = { b = 1, B = 1, x = 1, c = 1, h = 2, H = 2, i = 4, I = 4, f = 4, l = 8, L = 8, T = 8, d = 8, s = 0 }

-- Calls "visit" for each item of a format of the library struct. That gets the letter, the size, the byte order and the
-- position after the padding, and returns the position after the item.
local function walk(form, position, visit)
  local order, alignment = '<', 1
  for letter, digits in gmatch(form, '(%S)(%d*)') do
    local size = tonumber(digits) or sizes[letter]
    if letter == '<' or letter == '>' then
      order = letter
    elseif letter == '!' then
      alignment = size or 8
    elseif not sizes[letter] or (digits ~= '' and not find('iIc', letter, 1, true)) then
      error(format("bad argument #1 (invalid format option '%s')", letter), 3)
    else
      local unit = (letter == 'c' or size == 0) and 1 or size < alignment and size or alignment
      position = visit(letter, size, order, position + -position % unit)
    end
  end
  return position
end

local function pack_item(letter, size, order, value)
  if letter == 's' then return text(value) .. '\0' end
  if letter == 'f' or letter == 'd' then return pack_bytes(order .. letter, to_number(value, 2, 'pack')) end
  if letter == 'c' then
    value = text(value)
    if #value < size then error('bad argument to pack (string too short)', 4) end
    return size == 0 and value or sub(value, 1, size)
  end
  local number = whole(value)
  if math_type(number) == 'float' and number > 0 and number < huge then number = floor(number - 2.0 ^ 64) end
  return pack_bytes(order .. 'I' .. size, size < 8 and number & (1 << 8 * size) - 1 or number)
end

struct = {}

function struct.pack(form, ...)
  local values, parts, index, length = pack(...), {}, 0, 0
  walk(form, 0, function(letter, size, order, position)
    index = index + (letter == 'x' and 0 or 1)
    local part = letter == 'x' and '\0' or pack_item(letter, size, order, values[index])
    parts[#parts + 1] = rep('\0', position - length) .. part
    length = position + #part
    return length
  end)
  return concat(parts)
end

function struct.unpack(form, data, first)
  local values, offset = {}, (whole(first) or 1) - 1
  data = text(data)
  if offset < 0 then error('bad argument #3 to unpack (offset must be 1 or greater)', 2) end
  local last = walk(form, offset, function(letter, size, order, position)
    if letter == 'c' and size == 0 then
      size = whole(tonumber(values[#values]) or error("format 'c0' needs a previous size", 4))
      values[#values] = nil
    elseif letter == 's' then
      size = (find(data, '\0', position + 1, true) or error('unfinished string in data', 4)) - position
    end
    if size < 0 or position + size > #data then error('bad argument #2 to unpack (data string too short)', 4) end
    if letter == 'c' or letter == 's' then
      values[#values + 1] = sub(data, position + 1, position + size - (letter == 's' and 1 or 0))
    elseif letter == 'f' or letter == 'd' then
      values[#values + 1] = unpack_bytes(order .. letter, data, position + 1)
    elseif letter ~= 'x' then
      local is_signed = find('bhil', letter, 1, true)
      local number = unpack_bytes(order .. (is_signed and 'i' or 'I') .. size, data, position + 1)
      values[#values + 1] = (number < 0 and not is_signed) and number + 2.0 ^ 64 or number
    end
    return position + size
  end)
  values[#values + 1] = last + 1
  return unpack(values)
end

function struct.size(form)
  return walk(form, 0, function(_, size, _, position)
    if size == 0 then error("bad argument #1 to 'size' (the format has no fixed size)", 4) end
    return position + size
  end)
end
