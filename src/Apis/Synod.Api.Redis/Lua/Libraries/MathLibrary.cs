using System.Buffers.Binary;
using System.Globalization;
using Synod.Api.Redis.Lua.Compiler;

namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>The libraries <c>math</c> and <c>bit</c>.</summary>
internal static class MathLibrary
{
    private const int FunctionSteps = 12;

    /// <summary>
    /// A sum with this number rounds to a whole one, and has its low bits at the end of the mantissa.
    /// </summary>
    private const double BitsBias = 6755399441055744.0;

    public static (string, LuaValue)[] All =>
    [
        ("pi", Math.PI), ("huge", double.PositiveInfinity),
        .. BaseLibrary.Functions(
            ("acos", Of(Math.Acos)), ("asin", Of(Math.Asin)), ("cos", Of(Math.Cos)), ("cosh", Of(Math.Cosh)),
            ("sin", Of(Math.Sin)), ("sinh", Of(Math.Sinh)), ("tan", Of(Math.Tan)), ("tanh", Of(Math.Tanh)),
            ("exp", Of(Math.Exp)), ("log10", Of(Math.Log10)), ("sqrt", Of(Math.Sqrt)),
            ("deg", Of(static x => x / (Math.PI / 180))), ("rad", Of(static x => x * (Math.PI / 180))),
            ("floor", static call => call.Return(Round(call, Math.Floor))),
            ("ceil", static call => call.Return(Round(call, Math.Ceiling))),
            ("modf", static call =>
                call.Return(Round(call, Math.Truncate), call.Number(1) is var x && double.IsInfinity(x)
                ? double.CopySign(0, x) : double.CopySign(x - Math.Truncate(x), x))),
            ("abs", static call => call.Return(Math.Abs(call.Number(1)))),
            ("atan", static call => call.Return(
                call[2].IsNil ? Math.Atan(call.Number(1)) : Math.Atan2(call.Number(1), call.Number(2)))),
            ("atan2", static call => call.Return(Math.Atan2(call.Number(1), call.Number(2)))),
            ("pow", static call =>
                call.Return(LuaOperators.Apply(call.Lua, Op.Power, call.Numeric(1), call.Numeric(2)))),
            ("ldexp", static call => call.Return(Math.ScaleB(call.Number(1), unchecked((int)call.Integer(2))))),
            ("frexp", Split), ("log", Logarithm), ("fmod", Remainder), ("mod", Remainder),
            ("max", static call => Extreme(call, Op.Greater)), ("min", static call => Extreme(call, Op.Less)),
            ("random", Random), ("randomseed", Seed)),
    ];

    /// <summary>These compute with 32 bits, and their results have a sign.</summary>
    public static (string, LuaValue)[] Bit => BaseLibrary.Functions(
        ("tobit", static call => call.Return(Bits(call, 1))),
        ("bnot", static call => call.Return(~Bits(call, 1))),
        ("bswap", static call => call.Return(BinaryPrimitives.ReverseEndianness(Bits(call, 1)))),
        ("band", Folding(static (x, y) => x & y)),
        ("bor", Folding(static (x, y) => x | y)),
        ("bxor", Folding(static (x, y) => x ^ y)),
        ("lshift", static call => call.Return(Bits(call, 1) << Bits(call, 2))),
        ("rshift", static call => call.Return(Bits(call, 1) >>> Bits(call, 2))),
        ("arshift", static call => call.Return(Bits(call, 1) >> Bits(call, 2))),
        ("rol", static call => call.Return(int.RotateLeft(Bits(call, 1), Bits(call, 2)))),
        ("ror", static call => call.Return(int.RotateRight(Bits(call, 1), Bits(call, 2)))),
        ("tohex", ToHex));

    private static NativeBody Of(Func<double, double> function) => call =>
    {
        call.Lua.Work.Spend(FunctionSteps);
        return call.Return(function(call.Number(1)));
    };

    private static LuaValue Round(LuaCall call, Func<double, double> function) =>
        call.Numeric(1) is var x && x.IsInteger ? x : function(x.Number);

    private static int Split(LuaCall call)
    {
        var x = call.Number(1);
        var exponent = x == 0 || !double.IsFinite(x) ? 0 : Math.ILogB(x) + 1;
        return call.Return(Math.ScaleB(x, -exponent), exponent);
    }

    private static int Logarithm(LuaCall call)
    {
        call.Lua.Work.Spend(FunctionSteps);
        var x = call.Number(1);
        return call.Return(call[2].IsNil ? Math.Log(x) : call.Number(2) switch
        {
            2 => Math.Log2(x),
            10 => Math.Log10(x),
            var radix => Math.Log(x) / Math.Log(radix),
        });
    }

    private static int Remainder(LuaCall call) =>
        call.Return(LuaNumbers.Remainder(call.Lua, call.Number(1), call.Number(2)));

    private static int Extreme(LuaCall call, Op isBetter)
    {
        var best = call.Numeric(1);
        call.Lua.Work.Spend(2L * call.Count);
        for (var i = 2; i <= call.Count; i++)
        {
            best = call.Numeric(i) is var next && LuaOperators.Apply(call.Lua, isBetter, next, best).IsTrue
                ? next : best;
        }
        return call.Return(best);
    }

    /// <summary>Redis uses the generator <c>lrand48</c> of POSIX, so a seed gives the same numbers here.</summary>
    private static int Random(LuaCall call)
    {
        var state = LibraryState.Of(call.Lua);
        state.Seed = unchecked((state.Seed * 0x5DEECE66D) + 0xB) & ((1UL << 48) - 1);
        var fraction = (double)((state.Seed >> 17) % int.MaxValue) / int.MaxValue;
        if (call.Count == 0)
        {
            return call.Return(fraction);
        }
        var (low, high) = call.Count == 1 ? (1, call.Integer(1))
            : call.Count == 2 ? (call.Integer(1), call.Integer(2)) : throw call.Error("wrong number of arguments");
        return low > high ? throw call.Wrong(call.Count, "interval is empty")
            : call.Return(unchecked(low + (long)(ulong)Math.Floor(fraction * ((ulong)(high - low) + 1.0))));
    }

    private static int Seed(LuaCall call)
    {
        LibraryState.Of(call.Lua).Seed = ((ulong)unchecked((uint)call.Integer(1)) << 16) | 0x330E;
        return 0;
    }

    private static int Bits(LuaCall call, int number) =>
        unchecked((int)BitConverter.DoubleToInt64Bits(call.Number(number) + BitsBias));

    private static NativeBody Folding(Func<int, int, int> step) => call =>
    {
        var result = Bits(call, 1);
        call.Lua.Work.Spend(2L * call.Count);
        for (var i = 2; i <= call.Count; i++)
        {
            result = step(result, Bits(call, i));
        }
        return call.Return(result);
    };

    private static int ToHex(LuaCall call)
    {
        var (bits, digits) = (Bits(call, 1), call[2].IsTrue ? Bits(call, 2) : 8);
        var all = bits.ToString(digits < 0 ? "X8" : "x8", CultureInfo.InvariantCulture);
        return call.Return(call.Lua.Memory.Count(all[^(int)Math.Min(Math.Abs((long)digits), 8)..]));
    }
}
