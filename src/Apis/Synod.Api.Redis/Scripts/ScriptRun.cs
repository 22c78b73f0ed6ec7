using System.Globalization;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Lua;
using Synod.Api.Redis.Lua.Libraries;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Contracts;

namespace Synod.Api.Redis.Scripts;

/// <summary>
/// One run of a script, and the commands that it calls. A script cannot reach files, clocks or other scripts, so its
/// result depends only on its registers and its change.
/// </summary>
internal sealed class ScriptRun : LibraryState
{
    /// <summary>The steps of a run and of a command, without their arguments.</summary>
    private const int RunSteps = 100;
    private const int CommandSteps = 80;

    /// <summary>The memory of an argument beside its bytes.</summary>
    private const int ArgumentBytes = 48;

    [ThreadStatic]
    private static AnswerBuffer? s_answer;

    private readonly HashSet<ReadOnlyMemory<byte>> _keys = new(KeyComparer.Instance);
    private readonly ReplyWriter _reply = new(s_answer ??= new AnswerBuffer(RespLimits.OutcomeBytesMax));
    private readonly RegisterEdit _register;
    private readonly CompiledScript _script;
    private readonly ScriptPermissions _permissions;
    private readonly long _now;

    public ScriptRun(RegisterEdit register, Arguments change, CompiledScript script)
    {
        (_register, _script, _permissions, _now) = (register, script, new ScriptPermissions(change), change.Now);
        Seed = SplitMix64.Mix(register.NextSeed() ^ _permissions.Seed ^ (ulong)_now);
    }

    /// <summary>The version of the protocol in which the script gets answers.</summary>
    public int Protocol
    {
        get => _reply.Protocol;
        set => _reply.Protocol = value;
    }

    public static new ScriptRun Of(LuaState lua) => (ScriptRun)lua.Host;

    /// <summary>Runs the script and writes its answer.</summary>
    /// <returns>False if it has failed. The caller then discards its changes.</returns>
    /// <exception cref="LimitException">Synod has refused a part of the script.</exception>
    public bool TryRun(Arguments change, ReplyWriter reply)
    {
        var globals = ScriptGlobals.Shared;
        var end = change.Count - 1; // The permissions are the last argument.
        var (start, length) = change.PlaceOf(end - 1);
        var argumentBytes = start + length + (ArgumentBytes * (long)end);
        var lua = new LuaState(_register.Work, argumentBytes)
        {
            Globals = globals.Globals,
            OwnGlobals = ScriptGlobals.OfEachRun,
            StringMetatable = globals.StringMetatable,
            Host = this,
        };
        if (_permissions.StepsMax > WorkBudget.StepsMax)
        {
            lua.Work.Allow(_permissions.StepsMax);
        }
        lua.Work.Spend(RunSteps);
        var keys = KeyPlaces.Counted(2).IndexesIn(change);
        foreach (var index in keys)
        {
            _keys.Add(change[index].ToArray());
        }
        PushList(lua, change, ScriptChange.FirstKey, keys.Length);
        PushList(lua, change, ScriptChange.FirstKey + keys.Length, end - ScriptChange.FirstKey - keys.Length);
        lua.Push(new LuaClosure(_script.Chunk.Main, []));
        if (Call(lua) is not { } error)
        {
            ScriptAnswer.Write(lua, lua.Pop(), hasBooleans: Protocol == 3, reply);
            return true;
        }
        ScriptAnswer.WriteFailure(lua, error, _script.Hash, reply);
        return false;
    }

    /// <summary>
    /// Runs the command in the arguments. Returns its answer; an error is a table with the field err.
    /// </summary>
    public LuaValue Execute(LuaCall call, out bool isError)
    {
        var lua = call.Lua;
        var answer = s_answer!;
        answer.Clear();
        if ((TryRead(call, out var command) ?? Check(command)) is { } error)
        {
            _reply.Error(error);
        }
        else
        {
            RedisChanges.Execute(_register, command.Arguments, _reply);
        }
        if ((_register.Whole ?? _register).Refusal is { } refusal)
        {
            throw new LimitException(refusal);
        }
        isError = answer.Written[0] == (byte)'-';
        lua.Work.SpendCopy(answer.Written.Length);
        return new ScriptAnswerReader(lua, answer.Written).Read();
    }

    /// <summary>Calls the function on the stack. The error of a limit gets the line at which it has stopped.</summary>
    private static LuaException? Call(LuaState lua)
    {
        string refusal;
        try
        {
            return lua.TryCall(lua.Top - 1, 1);
        }
        catch (LimitException limit)
        {
            refusal = limit.Message; // A throw in this block would need stack beyond the deepest call of the script.
        }
        throw new LimitException(lua.Place is { } place ? $"{refusal}, on @{place}" : refusal);
    }

    private static void PushList(LuaState lua, Arguments change, int first, int count)
    {
        count = Math.Max(count, 0);
        var list = new LuaTable(lua, count);
        lua.Push(list);
        for (var i = 0; i < count; i++)
        {
            list.Set(lua, i + 1, lua.Memory.Count(Encoding.Latin1.GetString(change[first + i])));
        }
    }

    /// <summary>Returns null, or the error for the script.</summary>
    private string? TryRead(LuaCall call, out Command command)
    {
        var (texts, bytes) = (new string[call.Count], 0L);
        command = default;
        call.Lua.Work.Spend(CommandSteps + (WorkBudget.LookupSteps * (long)call.Count));
        for (var i = 0; i < texts.Length; i++)
        {
            var value = call[i + 1];
            call.Lua.Work.Spend(value.IsNumber && !value.TryGetWhole(out _) ? CommandSteps : 0);
            if ((value.String ?? TextOf(value)) is not { } text)
            {
                return "ERR Lua redis lib command arguments must be strings or integers";
            }
            bytes += (texts[i] = text).Length;
        }
        if (bytes > RespLimits.CommandBytesMax)
        {
            throw new LimitException(KnownErrors.LongScriptArguments);
        }
        call.Lua.Work.Spend(bytes / WorkBudget.HashedBytesPerStep);
        var builder = new CommandBuilder(texts.Length, (int)bytes, Protocol, _now);
        foreach (var text in texts)
        {
            builder.Add(text);
        }
        command = builder.Command;
        return texts.Length == 0 ? "ERR Please specify at least one argument for this redis lib call" : null;

        static string? TextOf(LuaValue value) => !value.IsNumber ? null
            : value.IsInteger ? value.Integer.ToString(CultureInfo.InvariantCulture) : Numbers.TextOf(value.Number);
    }

    /// <summary>Returns null, or an error that Redis would give too.</summary>
    private string? Check(Command command)
    {
        var arguments = command.Arguments;
        var spec = CommandTable.Find(arguments[0]);
        if (spec?.Function is null)
        {
            var name = CommandDispatch.Shorten(arguments.Name);
            throw new LimitException(spec is null ? $"ERR Unknown Redis command called from script: '{name}'"
                : $"ERR This Redis command is not allowed from script: '{name}'. A script of Synod can use only "
                    + "commands on its declared keys");
        }
        if (!spec.Accepts(arguments.Count))
        {
            return "ERR Wrong number of args calling Redis command from script";
        }
        if (!spec.IsRead && (_permissions.IsReadOnly || _script.IsReadOnly))
        {
            return "ERR Write commands are not allowed from read-only scripts.";
        }
        foreach (var index in spec.Keys.IndexesIn(arguments))
        {
            _register.Work.SpendLookup(2 * arguments[index].Length);
            if (!_keys.Contains(command.Memory(index)))
            {
                throw new LimitException(UndeclaredKeyLog.Error
                    + $", not '{CommandDispatch.Shorten(Encoding.UTF8.GetString(arguments[index]))}'");
            }
        }
        return spec.Publishes is not null && _permissions.RefusalOf(command.Memory(1)) is { } refusal
            ? throw new LimitException(refusal) : null;
    }
}
