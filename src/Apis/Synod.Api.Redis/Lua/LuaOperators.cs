using Synod.Api.Redis.Lua.Compiler;

namespace Synod.Api.Redis.Lua;

/// <summary>The operators of Lua, with their conversions, metamethods and errors.</summary>
internal static class LuaOperators
{
    /// <summary>The longest chain of <c>__index</c> or <c>__newindex</c>.</summary>
    private const int ChainMax = 100;

    /// <summary>The steps of a division with a remainder, or of a power.</summary>
    private const int SlowSteps = 4;

    public static LuaValue MetamethodOf(LuaState lua, in LuaValue value, string name) =>
        (value.Length is null ? value.Table?.Metatable : lua.StringMetatable)?.Get(lua, name) ?? default;

    /// <summary>The error names the variable, if the value is that operand of the running instruction.</summary>
    public static LuaException TypeError(LuaState lua, string action, in LuaValue value, int operand) =>
        lua.Error(lua.FrameAt(0)?.Running?.Names?.ElementAtOrDefault(operand) switch
        {
            null => $"attempt to {action} a {value.TypeName} value",

            // Redis refuses to read an unknown global. Here it is nil, so only its use fails.
            var name when value.IsNil && lua.Missing is null && name.Split(' ', 2) is ["global", var quoted] =>
                $"Script attempted to access nonexistent global variable {quoted}",
            var name => $"attempt to {action} {name} (a {value.TypeName} value)",
        });

    public static LuaValue Index(LuaState lua, LuaValue target, LuaValue key)
    {
        for (var i = 0; i < ChainMax; i++)
        {
            if (target.Table is { } table && table.Get(lua, key) is var value
                && (!value.IsNil || table.Metatable is null))
            {
                return value;
            }
            var handler = MetamethodOf(lua, target, "__index");
            if (handler.Kind is LuaKind.Nil or LuaKind.Function)
            {
                return !handler.IsNil ? lua.Call(handler, target, key)
                    : target.Table is not null ? default : throw TypeError(lua, "index", target, -i);
            }
            target = handler;
        }
        throw lua.Error("loop in gettable");
    }

    public static void SetIndex(LuaState lua, LuaValue target, LuaValue key, LuaValue value)
    {
        for (var i = 0; i < ChainMax; i++)
        {
            var handler = target.Table is { } table && (table.Metatable is null || !table.Get(lua, key).IsNil)
                ? default : MetamethodOf(lua, target, "__newindex");
            if (handler.IsNil)
            {
                (target.Table ?? throw TypeError(lua, "index", target, -i)).Set(lua, key, value);
                return;
            }
            if (handler.Kind == LuaKind.Function)
            {
                lua.Call(handler, target, key, value);
                return;
            }
            target = handler;
        }
        throw lua.Error("loop in settable");
    }

    public static LuaValue Apply(LuaState lua, Op op, LuaValue operand) => op switch
    {
        Op.Not => !operand.IsTrue,
        Op.Length => operand.Length
            ?? operand.Table?.Length(lua) ?? throw TypeError(lua, "get length of", operand, 0),
        _ when LuaNumbers.Of(lua, operand) is { } number => -number.Number,
        _ => CallArithmetic(lua, "__unm", operand, operand),
    };

    public static LuaValue Apply(LuaState lua, Op op, LuaValue left, LuaValue right)
    {
        if (!left.IsNumber || !right.IsNumber)
        {
            return ApplyToOthers(lua, op, left, right);
        }
        if (op >= Op.Equal && left.IsInteger && right.IsInteger)
        {
            // Two fencing tokens above 2^53 can have the same double.
            return Holds(op, left.Integer.CompareTo(right.Integer));
        }
        var (x, y) = (left.Number, right.Number);
        return op switch
        {
            Op.Add => x + y,
            Op.Subtract => x - y,
            Op.Multiply => x * y,
            Op.Divide => x / y,
            Op.Less => x < y,
            Op.LessOrEqual => x <= y,
            Op.Greater => x > y,
            Op.GreaterOrEqual => x >= y,
            Op.Equal => x == y,
            Op.NotEqual => x != y,
            _ => ApplySlow(lua, op, x, y),
        };
    }

    /// <summary>Joins the values from a place to the top of the stack, beginning at the right.</summary>
    public static LuaValue Concat(LuaState lua, int first)
    {
        var last = lua.Top - 1;
        while (last > first)
        {
            var (start, length) = (last + 1, 0L);
            for (; start > first && lua[start - 1].Kind is LuaKind.String or LuaKind.Number; start--)
            {
                length += lua[start - 1].Length ?? 0;
            }
            if (start < last)
            {
                var joined = Join(lua, start, last, length + (sizeof(double) * (last - start)));
                lua[last = start] = joined;
                continue;
            }
            var wrong = lua[last - 1].Kind is LuaKind.String or LuaKind.Number ? last : last - 1;
            var result = HandlerOf(lua, "__concat", lua[last - 1], lua[last]) is { IsNil: false } handler
                ? lua.Call(handler, lua[last - 1], lua[last])
                : throw TypeError(lua, "concatenate", lua[wrong], wrong - first);
            lua[--last] = result;
        }
        return lua[first];
    }

    /// <summary>Joins the strings and numbers between two places, which have about so many bytes.</summary>
    private static LuaValue Join(LuaState lua, int start, int last, long bytes)
    {
        if (bytes < LazyString.LengthMin)
        {
            var parts = new string[last - start + 1];
            lua.Work.Spend(3L * parts.Length);
            for (var i = 0; i < parts.Length; i++)
            {
                parts[i] = TextAt(lua, start + i).String!;
            }
            lua.Memory.Count(LuaMemory.StringBytes + bytes);
            return string.Concat(parts);
        }
        for (var i = last; i > start; i--)
        {
            var joined = LazyString.Join(lua, TextAt(lua, i - 1), TextAt(lua, i));
            lua[i - 1] = joined;
        }
        return lua[start];
    }

    private static LuaValue TextAt(LuaState lua, int slot) =>
        lua[slot].IsNumber ? LuaNumbers.TextOf(lua, lua[slot]) : lua[slot];

    private static double ApplySlow(LuaState lua, Op op, double x, double y)
    {
        lua.Work.Spend(SlowSteps);
        return op == Op.Power ? Math.Pow(x, y) : x - (Math.Floor(x / y) * y);
    }

    private static LuaValue Holds(Op op, int order) => op switch
    {
        Op.Equal => order == 0,
        Op.NotEqual => order != 0,
        Op.Less => order < 0,
        Op.LessOrEqual => order <= 0,
        Op.Greater => order > 0,
        _ => order >= 0,
    };

    private static LuaValue ApplyToOthers(LuaState lua, Op op, LuaValue left, LuaValue right)
    {
        if (op < Op.Equal)
        {
            return (LuaNumbers.Of(lua, left), LuaNumbers.Of(lua, right)) is ({ } x, { } y) ? Apply(lua, op, x, y)
                : CallArithmetic(lua, op switch
                {
                    Op.Add => "__add",
                    Op.Subtract => "__sub",
                    Op.Multiply => "__mul",
                    Op.Divide => "__div",
                    Op.Modulo => "__mod",
                    _ => "__pow",
                }, left, right);
        }
        if (left.Length is { } length && right.Length is { } otherLength)
        {
            if (op is Op.Equal or Op.NotEqual && length != otherLength)
            {
                return op == Op.NotEqual;
            }
            lua.Work.Spend(2);
            return Holds(op, LuaValue.Compare(lua, left.String!, right.String!));
        }
        if (op is Op.Equal or Op.NotEqual)
        {
            return (left.IsSame(lua, right) || Compare(lua, "__eq", left, right) == true) == (op == Op.Equal);
        }
        (left, right) = op is Op.Greater or Op.GreaterOrEqual ? (right, left) : (left, right);
        return (op is Op.Less or Op.Greater
            ? Compare(lua, "__lt", left, right) : Compare(lua, "__le", left, right)
                ?? !Compare(lua, "__lt", right, left))
            ?? throw lua.Error(left.TypeName == right.TypeName
                ? $"attempt to compare two {left.TypeName} values"
                : $"attempt to compare {left.TypeName} with {right.TypeName}");
    }

    /// <summary>Returns null unless both values are tables with the same metamethod.</summary>
    private static bool? Compare(LuaState lua, string name, in LuaValue left, in LuaValue right) =>
        left.Table is not null && right.Table is not null && MetamethodOf(lua, left, name) is { IsNil: false } handler
            && handler.Reference == MetamethodOf(lua, right, name).Reference
            ? lua.Call(handler, left, right).IsTrue : null;

    private static LuaValue HandlerOf(LuaState lua, string name, in LuaValue left, in LuaValue right) =>
        MetamethodOf(lua, left, name) is { IsNil: false } handler ? handler : MetamethodOf(lua, right, name);

    private static LuaValue CallArithmetic(LuaState lua, string name, in LuaValue left, in LuaValue right) =>
        HandlerOf(lua, name, left, right) is { IsNil: false } handler ? lua.Call(handler, left, right)
        : LuaNumbers.Of(lua, left) is null ? throw TypeError(lua, "perform arithmetic on", left, 0)
        : throw TypeError(lua, "perform arithmetic on", right, 1);
}
