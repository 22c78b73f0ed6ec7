using System.Runtime.InteropServices;
using KeraLua;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Scripts;

/// <summary>
/// A Lua interpreter for scripts on one register. A script cannot reach files, clocks or other scripts, so its result
/// depends on the register and the script only. A script that reaches a limit changes nothing. One thread uses it.
/// </summary>
internal sealed class ScriptSandbox : IDisposable
{
    /// <summary>
    /// The maximum number of instructions of a script. They take some milliseconds, and the node does nothing else
    /// meanwhile.
    /// </summary>
    public const int InstructionsMax = 4_000_000;

    /// <summary>
    /// The maximum processor time of a script in milliseconds. Single instructions can be slow, for example a search in
    /// a long text.
    /// </summary>
    private const int MillisecondsMax = 100;

    /// <summary>The limits are checked after this many instructions, and at each call of a function.</summary>
    private const int InstructionsPerCheck = 10_000;

    /// <summary>The maximum memory of a script, in addition to its arguments.</summary>
    public const int MemoryBytesMax = 16 * 1024 * 1024;

    /// <summary>The maximum number of compiled scripts that an interpreter keeps.</summary>
    private const int CompiledMax = 256;

    /// <summary>The error for a script that has reached its memory limit.</summary>
    public static readonly string TooMuchMemory =
        $"ERR the script was stopped at {MemoryBytesMax} bytes of memory; nothing was changed";

    private readonly ScriptMemory _memory = new();
    private readonly Dictionary<(string Hash, bool HasRedisNumbers), int> _compiled = [];
    private readonly ScriptCalls _calls;
    private readonly LuaHookFunction _check;
    private readonly Lua _lua;
    private readonly int _globals;
    private ProcessorTime _time;
    private int _instructions;

    public ScriptSandbox()
    {
        _lua = new Lua(_memory.Allocate, 0);
        _calls = new ScriptCalls(_memory);
        _check = CheckLimits;
        _lua.OpenLibs();
        Load("conversions");
        Require(_lua.PCall(0, 0, 0));
        Load("libraries");
        _lua.NewTable();
        foreach (var (name, function) in _calls.Libraries)
        {
            _lua.PushCFunction(function);
            _lua.SetField(-2, name);
        }
        _lua.PushLightUserData(0);
        _lua.SetField(-2, "json_null");
        Require(_lua.PCall(1, 0, 0));
        Load("sandbox");
        _lua.PushCFunction(_calls.Call);
        _lua.PushCFunction(_calls.ToError);
        _lua.PushCFunction(_calls.ReportCaught);
        _lua.PushCFunction(_calls.ReportMissing);
        _lua.PushString(ServerInfo.RedisVersion);
        Require(_lua.PCall(5, 1, 0));
        _globals = _lua.Ref(LuaRegistry.Index);
    }

    /// <summary>Whether a script was stopped by a limit. The interpreter cannot be used again.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Checks the syntax of a script.</summary>
    /// <returns>The error, or null.</returns>
    public string? Check(ReadOnlySpan<byte> script)
    {
        var status = _lua.LoadBuffer(SourceOf(script), "@user_script", "t");
        var error = status == LuaStatus.OK ? null : _lua.ToString(-1);
        _lua.Pop(1);
        return error;
    }

    /// <summary>Runs a script.</summary>
    /// <param name="register">The register that the script can use.</param>
    /// <param name="arguments">The command EVAL: script, number of keys, key, further arguments.</param>
    /// <param name="reply">Where the answer goes.</param>
    /// <returns>False if the script has failed. Then the answer is an error.</returns>
    public bool Run(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var script = _lua.NewThread();
        if (!TryPushFunction(script, arguments[1], ScriptChange.HasPermissions(arguments), out var error))
        {
            reply.Error("ERR Error compiling script (new function): " + error);
            _lua.Pop(1);
            return false;
        }
        PushGlobals(script, arguments);
        script.SetUpValue(-2, 1);
        (_instructions, _time) = (0, ProcessorTime.Start());
        script.SetHook(_check, LuaHookMask.Count | LuaHookMask.Call, InstructionsPerCheck);
        _calls.Begin(register, arguments);
        _memory.AllowMore(MemoryBytesMax);
        _memory.IsLimited = true;
        var status = script.Resume(null!, 0, out var results);
        _memory.IsLimited = false;
        var answer = new ScriptAnswer(script, reply, _calls.HasBooleans);
        var isDone = false;
        IsBroken = status is LuaStatus.Yield or LuaStatus.ErrMem;
        switch (status)
        {
            case var _ when register.Refusal is { } refusal:
                reply.Error(refusal);
                break;
            case LuaStatus.OK:
                isDone = answer.TryWrite(results);
                break;
            case LuaStatus.Yield:
                reply.Error(
                    $"ERR the script was stopped, because it needs more than {InstructionsMax} instructions or"
                    + $" {MillisecondsMax} ms of processor time; nothing was changed");
                break;
            case LuaStatus.ErrMem:
                reply.Error(TooMuchMemory);
                break;
            default:
                answer.WriteFailure();
                break;
        }
        _lua.Pop(1);
        return isDone;
    }

    public void Dispose()
    {
        _lua.Dispose();
        GC.KeepAlive(_memory); // Lua frees its memory through it.
    }

    private void Load(string name)
    {
        using var source = typeof(ScriptSandbox).Assembly.GetManifestResourceStream(name + ".lua")!;
        var text = new byte[source.Length];
        source.ReadExactly(text);
        Require(_lua.LoadBuffer(text, "@" + name, "t"));
    }

    private void Require(LuaStatus status)
    {
        if (status != LuaStatus.OK)
        {
            throw new InvalidOperationException(_lua.ToString(-1));
        }
    }

    /// <summary>Stops the script if it has reached a limit. Lua calls this method while the script runs.</summary>
    private void CheckLimits(nint state, nint call)
    {
        var @event = (LuaHookEvent)Marshal.ReadInt32(call); // The first field. Converting all of them is slow.
        _instructions += @event == LuaHookEvent.Count ? InstructionsPerCheck : 0;
        if (_instructions < InstructionsMax && !_time.Exceeds(TimeSpan.FromMilliseconds(MillisecondsMax)))
        {
            return;
        }
        var script = Lua.FromIntPtr(state);
        if (@event != LuaHookEvent.Count)
        {
            script.SetHook(_check, LuaHookMask.Count, 1); // A script can be stopped only between two instructions.
        }
        else if (script.IsYieldable)
        {
            // The script yields and is never resumed. An error would be a longjmp across frames of .NET.
            script.Yield(0);
        }
    }

    /// <summary>Returns the source, in which a first line like <c>#!lua flags=no-writes</c> becomes a comment.</summary>
    private static byte[] SourceOf(ReadOnlySpan<byte> script)
    {
        var source = script.ToArray();
        if (script.StartsWith("#!lua"u8))
        {
            source[0] = source[1] = (byte)'-';
        }
        return source;
    }

    private bool TryPushFunction(Lua script, ReadOnlySpan<byte> text, bool hasRedisNumbers, out string? error)
    {
        error = null;
        var bytes = SourceOf(text);
        var name = (ScriptCommands.HashOf(bytes), hasRedisNumbers);
        if (_compiled.TryGetValue(name, out var reference))
        {
            script.RawGetInteger(LuaRegistry.Index, reference);
            return true;
        }
        var status = script.LoadBuffer(bytes, "@user_script", "t");
        if (status == LuaStatus.OK && hasRedisNumbers)
        {
            script.Pop(1);
            status = script.LoadBuffer(RedisNumbers.Rewrite(bytes), "@user_script", "t");
        }
        if (status != LuaStatus.OK)
        {
            error = script.ToString(-1);
            return false;
        }
        if (_compiled.Count < CompiledMax)
        {
            script.PushCopy(-1);
            _compiled[name] = script.Ref(LuaRegistry.Index);
        }
        return true;
    }

    /// <summary>
    /// Creates the global variables of one run: KEYS and ARGV. Their metatable provides the libraries.
    /// </summary>
    private void PushGlobals(Lua script, Arguments arguments)
    {
        _ = Numbers.TryRead(arguments[2], out long keys);
        script.NewTable();
        script.PushString("KEYS");
        PushList(script, arguments, 3, (int)keys);
        script.RawSet(-3);
        script.PushString("ARGV");
        PushList(script, arguments, 3 + (int)keys,
            arguments.Count - 3 - (int)keys - (ScriptChange.HasPermissions(arguments) ? 1 : 0));
        script.RawSet(-3);
        script.RawGetInteger(LuaRegistry.Index, _globals);
        script.SetMetaTable(-2);
    }

    private static void PushList(Lua script, Arguments arguments, int first, int count)
    {
        script.CreateTable(count, 0);
        for (var i = 0; i < count; i++)
        {
            script.PushBuffer(arguments[first + i].ToArray());
            script.RawSetInteger(-2, i + 1);
        }
    }
}
