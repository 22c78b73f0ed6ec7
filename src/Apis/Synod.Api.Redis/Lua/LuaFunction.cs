using Synod.Api.Redis.Lua.Compiler;

namespace Synod.Api.Redis.Lua;

/// <summary>Pushes the results of a library function, and returns their number.</summary>
internal delegate int NativeBody(LuaCall call);

internal abstract class LuaFunction;

/// <summary>A function of a library.</summary>
/// <param name="body">Runs it.</param>
/// <param name="held">Values that it keeps in memory.</param>
internal sealed class NativeFunction(NativeBody body, params LuaValue[] held) : LuaFunction
{
    public NativeBody Body => body;

    public LuaValue[] Held => held;
}

/// <summary>A function of a script.</summary>
internal sealed class LuaClosure(Prototype prototype, Upvalue[] upvalues) : LuaFunction
{
    public Prototype Prototype => prototype;

    public Upvalue[] Upvalues => upvalues;
}

/// <summary>A local variable that closures use.</summary>
internal sealed class Upvalue
{
    /// <summary>Its place on the stack; -1 after its scope has ended.</summary>
    public int Slot { get; set; }

    /// <summary>The value after its scope has ended.</summary>
    public LuaValue Value { get; set; }
}

/// <summary>
/// A running call. Its stack has the function, then any variable arguments, then the local variables.
/// </summary>
internal sealed class LuaFrame
{
    /// <summary>Null for a function of a library.</summary>
    public LuaClosure? Closure { get; set; }

    /// <summary>The index of the next instruction.</summary>
    public int Next { get; set; }

    /// <summary>The place of the function, which its results take.</summary>
    public int Slot { get; set; }

    /// <summary>The place of the first local variable.</summary>
    public int Base { get; set; }

    /// <summary>The number of results for the caller, or <see cref="LuaState.AllValues"/>.</summary>
    public int Wanted { get; set; }

    public Instruction? Running => Closure?.Prototype.Code[Math.Max(Next - 1, 0)];
}

/// <summary>An error of Lua, which a script can catch.</summary>
/// <param name="value">The error.</param>
/// <param name="place">The source and line of the script at the error, or null.</param>
internal sealed class LuaException(LuaValue value, string? place = null) : Exception(value.String)
{
    public LuaValue Value => value;

    public string? Place => place;
}
