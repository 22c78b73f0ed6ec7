using System.Globalization;
using System.Text;
using KeraLua;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Scripts;

/// <summary>The functions of .NET that scripts call. They never raise an error in Lua, but return it.</summary>
internal sealed class ScriptCalls
{
    private const string OtherKey = "CROSSSLOT a script of Synod can use only the keys that it was called with";
    private const string WrongCount = "ERR Wrong number of args calling Redis command from script";
    private const int ShownNameMax = 64;

    private readonly AnswerBuffer _answer = new(RespLimits.OutcomeBytesMax);
    private readonly ReplyWriter _reply;
    private readonly ScriptMemory _memory;
    private readonly HashSet<ReadOnlyMemory<byte>> _keys = new(KeyComparer.Instance);
    private RegisterEdit? _register;
    private ScriptPermissions? _permissions;
    private long _now;
    private string? _missing;

    public ScriptCalls(ScriptMemory memory)
    {
        _memory = memory;
        _reply = new ReplyWriter(_answer);
        Call = state => Unlimited(state, Execute);
        ReportCaught = state => Unlimited(state, CheckCaught);
        ReportMissing = state => Unlimited(state, lua =>
        {
            _missing = lua.ToString(1);
            return 0;
        });
        ToError = state => Unlimited(state, lua =>
        {
            var text = lua.ToString(1);
            PushError(lua, text.StartsWith('-') ? text[1..] : text);
            return 1;
        });
        Libraries =
        [
            ("json_encode", Library(JsonEncoder.Encode)),
            ("json_decode", Library(lua => JsonDecoder.Decode(lua, memory))),
            ("message_pack", Library(MessagePacker.Pack)),
            ("message_unpack", Library(lua => MessageUnpacker.Unpack(lua, memory))),
            ("sha1hex", Library(Hash)), ("setresp", Library(SetProtocol)),
        ];
    }

    /// <summary>The functions for libraries.lua. Each returns true and its results, or false and an error.</summary>
    public (string Name, LuaFunction Function)[] Libraries { get; }

    /// <summary>Executes a command: returns the answer, or nil and the error.</summary>
    public LuaFunction Call { get; }

    /// <summary>Turns a text into an error that a script can return.</summary>
    public LuaFunction ToError { get; }

    /// <summary>Takes the text of an error that the script has caught.</summary>
    public LuaFunction ReportCaught { get; }

    /// <summary>Takes the name of a library or function that the script has not found.</summary>
    public LuaFunction ReportMissing { get; }

    /// <summary>Sets the register for the next script.</summary>
    public void Begin(RegisterEdit register, Arguments arguments)
    {
        _register = register;
        _keys.Clear();
        ScriptCommands.FindKeys(arguments, out var keys);
        foreach (var index in keys)
        {
            _keys.Add(arguments[index].ToArray());
        }
        (_now, _missing, _permissions, _reply.Protocol) = (arguments.Now, null, new ScriptPermissions(arguments), 2);
    }

    private static int Hash(Lua lua)
    {
        lua.PushString(ScriptCommands.HashOf(LuaTables.TextArgument(lua)));
        return 1;
    }

    private int SetProtocol(Lua lua)
    {
        _reply.Protocol = lua.GetTop() == 1 && lua.ToNumber(1) is (2 or 3) and var protocol
            ? (int)protocol : throw new LibraryException("RESP version must be 2 or 3.");
        return 0;
    }

    private LuaFunction Library(Func<Lua, int> function) => state => Unlimited(state, lua =>
    {
        string error;
        try
        {
            var count = function(lua);
            lua.PushBoolean(true);
            lua.Insert(-count - 1);
            return count + 1;
        }
        catch (LibraryException wrong)
        {
            error = wrong.Message;
        }
        catch (ScriptMemoryException)
        {
            error = Refuse(ScriptSandbox.TooMuchMemory);
        }
        catch (AnswerTooLongException)
        {
            error =
                Refuse($"ERR a library of scripts can read or write {LuaTables.BytesMax} bytes; nothing was changed");
        }
        lua.SetTop(0);
        lua.PushBoolean(false);
        lua.PushString(error);
        return 2;
    });

    /// <summary>
    /// Whether the script has chosen version 3 of the protocol, in which true and false are no numbers.
    /// </summary>
    public bool HasBooleans => _reply.Protocol == 3;

    private int Unlimited(nint state, Func<Lua, int> function)
    {
        _memory.IsLimited = false;
        try
        {
            return function(Lua.FromIntPtr(state));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // An exception must not cross the frames of Lua.
            var lua = Lua.FromIntPtr(state);
            lua.PushNil();
            PushError(lua, Refuse(e is AnswerTooLongException
                ? Errors.AnswerTooLong : $"ERR a defect in Synod prevented the command: {e.GetType().Name}"));
            return 2;
        }
        finally
        {
            _memory.IsLimited = true;
        }
    }

    /// <summary>A script may test whether a library exists. It must not use a missing one and continue.</summary>
    private int CheckCaught(Lua lua)
    {
        var error = lua.ToString(1);
        if (error == "not enough memory")
        {
            Refuse(ScriptSandbox.TooMuchMemory);
        }
        else if (_missing is not null && error.Contains("a nil value", StringComparison.Ordinal))
        {
            Refuse($"ERR scripts of Synod cannot use {_missing[..Math.Min(_missing.Length, ShownNameMax)]}, because it "
                + "does not exist; nothing was changed");
        }
        return 0;
    }

    private int Execute(Lua lua)
    {
        if (TryReadCommand(lua, out var command) is { } error)
        {
            lua.PushNil();
            PushError(lua, error);
            return 2;
        }
        _answer.Clear();
        if (IsTime(command.Arguments))
        {
            ServerInfo.WriteTime(_now, _reply);
        }
        else if (Publication.KindOf(command.Arguments[0]) is { } kind)
        {
            _register!.Publish(new Publication(kind, command.Memory(1), command.Memory(2)), _reply);
        }
        else
        {
            RedisChanges.Execute(_register!, command.Arguments, _reply);
        }
        var reader = new ScriptAnswerReader(lua, _answer.Written);
        if (_answer.Written[0] == (byte)'-')
        {
            lua.PushNil();
            reader.Push();
            return 2;
        }
        reader.Push();
        return 1;
    }

    private string? TryReadCommand(Lua lua, out Command command)
    {
        command = default;
        var arguments = new List<ReadOnlyMemory<byte>>();
        for (var i = 1; i <= lua.GetTop(); i++)
        {
            if (lua.Type(i) == LuaType.Number)
            {
                arguments.Add(Encoding.ASCII.GetBytes(lua.IsInteger(i)
                    ? lua.ToInteger(i).ToString(CultureInfo.InvariantCulture)
                    : Numbers.TextOf(lua.ToNumber(i))));
            }
            else if (lua.Type(i) == LuaType.String)
            {
                arguments.Add(lua.ToBuffer(i, false));
            }
            else
            {
                return "ERR Lua redis lib command arguments must be strings or integers";
            }
        }
        if (arguments.Count == 0)
        {
            return "ERR Please specify at least one argument for this redis.call() call";
        }
        command = Command.Of(_reply.Protocol, _now, arguments);
        if (IsTime(command.Arguments))
        {
            return null;
        }
        if (Publication.KindOf(arguments[0].Span) is not null)
        {
            return arguments.Count != 3 ? WrongCount : _permissions!.RefusalOf(arguments[1]) is { } refusal
                ? Refuse(refusal) : null;
        }
        var (function, several) = (CommandTable.Find(arguments[0].Span), default(KeysCommand));
        function = function is { IsInternal: false } ? function : null;
        var isOnOneKey = function?.Accepts(arguments.Count) == true;
        if (!isOnOneKey && (several = KeysCommand.Find(command.Arguments.Name))?.Accepts(arguments.Count) != true)
        {
            return function is not null || several is not null ? WrongCount : Refuse(
                $"ERR Unknown Redis command called from script: '{RedisConnection.Shorten(command.Arguments.Name)}'. "
                + "A script of Synod can use only commands on its declared keys, so it cannot list keys");
        }
        if (_permissions!.IsReadOnly && !(several?.IsRead ?? function!.IsRead))
        {
            return "ERR Write commands are not allowed from read-only scripts.";
        }
        return (several?.KeyIndexes(command.Arguments) ?? [function!.KeyIndex]).All(i => _keys.Contains(arguments[i]))
            ? null
            : Refuse(OtherKey);
    }

    /// <summary>Makes the script fail, also if it catches the error; see <see cref="RegisterEdit.Refuse"/>.</summary>
    private string Refuse(string error)
    {
        _register!.Refusal ??= error;
        return error;
    }

    /// <summary>
    /// Whether the command is TIME. A script gets the time at which it was sent, so that it has the same result whenever
    /// it runs.
    /// </summary>
    private static bool IsTime(Arguments arguments) => arguments.Count == 1 && arguments.Is(0, "TIME"u8);

    private static void PushError(Lua lua, string text)
    {
        lua.NewTable();
        lua.PushString("err");
        lua.PushBuffer(Encoding.UTF8.GetBytes(text));
        lua.RawSet(-3);
    }
}
