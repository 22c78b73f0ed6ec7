using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Lua;
using Synod.Api.Redis.Lua.Libraries;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Scripts;

/// <summary>
/// The global variables of scripts, and the library <c>redis</c>. They are read-only, so all scripts share them.
/// </summary>
internal sealed class ScriptGlobals
{
    private const string WrongArguments = "ERR wrong number or type of arguments";

    private ScriptGlobals()
    {
        var lua = new LuaState(new WorkBudget());
        var version = Version.Parse(ServerInfo.RedisVersion);
        var strings = Library(StringLibrary.All, "string.dump");
        StringMetatable = Library([("__index", strings)]);
        Globals = Library(
        [
            .. BaseLibrary.All,
            ("string", strings),
            ("table", Library(TableLibrary.All)),
            ("math", Library(MathLibrary.All)),
            ("bit", Library(MathLibrary.Bit)),
            ("struct", Library(BinaryFormat.Struct)),
            ("cjson", Library(JsonEncoder.All, "cjson.new")),
            ("cmsgpack", Library(MessagePacker.All)),
            ("redis", Library(
            [
                .. Functions,
                ("REDIS_VERSION", ServerInfo.RedisVersion),
                ("REDIS_VERSION_NUM", (version.Major << 16) | (version.Minor << 8) | version.Build),
                ("LOG_DEBUG", 0), ("LOG_VERBOSE", 1), ("LOG_NOTICE", 2), ("LOG_WARNING", 3),
                ("REPL_NONE", 0), ("REPL_AOF", 1), ("REPL_SLAVE", 2), ("REPL_REPLICA", 2), ("REPL_ALL", 3),
            ], "redis.acl_check_cmd")),
        ]);
        Globals.IsReadOnly = false;
        Globals.Set(lua, "_G", Globals);
        (Globals.Metatable, Globals.IsReadOnly) = (Library(BaseLibrary.Functions(("__index", FindGlobal))), true);

        LuaTable Library((string Name, LuaValue Value)[] members, string? missing = null)
        {
            var table = new LuaTable(lua, fields: members.Length);
            foreach (var (name, value) in members)
            {
                table.Set(lua, name, value);
            }
            table.Metatable = missing is null
                ? null : Library(BaseLibrary.Functions(("__index", call => Note(call, missing))));
            table.IsReadOnly = true;
            return table;
        }
    }

    public static ScriptGlobals Shared { get; } = new();

    public LuaTable Globals { get; }

    public LuaTable StringMetatable { get; }

    /// <summary>Unlike in Redis, a script may replace these two.</summary>
    public static string[] OfEachRun { get; } = ["KEYS", "ARGV"];

    private static (string, LuaValue)[] Functions => BaseLibrary.Functions(
        ("call", static call => ScriptRun.Of(call.Lua).Execute(call, out var isError) is var answer && isError
            ? call.Fail(call.Lua.Raise(answer)) : call.Return(answer)),
        ("pcall", static call => call.Return(ScriptRun.Of(call.Lua).Execute(call, out _))),
        ("error_reply", ErrorReply),
        ("status_reply", static call => call.Return(call.Count == 1 && call[1].String is not null
            ? ScriptAnswerReader.Wrap(call.Lua, "ok", call[1])
            : ScriptAnswerReader.Wrap(call.Lua, "err", WrongArguments))),
        ("sha1hex", Hash),
        ("setresp", SetProtocol),

        // The log of a node is not for clients, and a change replicates as a whole.
        ("log", static _ => 0),
        ("set_repl", static _ => 0),
        ("debug", static _ => 0),
        ("breakpoint", static call => call.Return(false)),
        ("replicate_commands", static call => call.Return(true)));

    /// <summary>Records that a script has looked up a function that Redis has, but Synod lacks.</summary>
    private static int Note(LuaCall call, string missing)
    {
        call.Lua.Missing = missing.AsSpan(missing.IndexOf('.', StringComparison.Ordinal) + 1)
            .SequenceEqual(call[2].String) ? missing : call.Lua.Missing;
        return 0;
    }

    private static int FindGlobal(LuaCall call)
    {
        var (lua, name) = (call.Lua, call.Text(2));
        if (lua.SlotOfGlobal(name) is >= 0 and var own)
        {
            return call.Return(lua[own]);
        }
        return name is "coroutine" or "load" or "getfenv" or "setfenv" or "newproxy" ? Note(call, name) : 0;
    }

    private static LuaException Error(LuaCall call, string text) =>
        call.Lua.Raise(ScriptAnswerReader.Wrap(call.Lua, "err", text));

    /// <summary>The first word of a text is its code. As in Redis, a single word gets the code ERR.</summary>
    private static int ErrorReply(LuaCall call)
    {
        var text = call.Count == 1 && call[1].Kind is LuaKind.String or LuaKind.Number ? call.Text(1) : WrongArguments;
        text = (text is ['-', .. var rest] ? rest : text).TrimEnd('\r', '\n');
        text = call[1].IsNumber || text.Contains(' ', StringComparison.Ordinal) ? text : "ERR " + text;
        call.Lua.Work.Spend(call[1].String?.Length ?? 0);
        return call.Return(ScriptAnswerReader.Wrap(call.Lua, "err", call.Lua.Memory.Count(text)));
    }

    private static int Hash(LuaCall call)
    {
        const int HashSteps = 200;
        var text = call.Count != 1 ? throw Error(call, "ERR wrong number of arguments")
            : call[1].Kind is LuaKind.String or LuaKind.Number ? call.Text(1) : "";
        call.Lua.Work.Spend(HashSteps + (text.Length / 3));
        return call.Return(call.Lua.Memory.Count(ScriptCommands.HashOf(Encoding.Latin1.GetBytes(text))));
    }

    private static int SetProtocol(LuaCall call)
    {
        ScriptRun.Of(call.Lua).Protocol =
            call.Count != 1 ? throw Error(call, "ERR redis.setresp() requires one argument.")
            : LuaNumbers.Of(call.Lua, call[1])?.Number is (2 or 3) and var protocol ? (int)protocol
            : throw Error(call, "ERR RESP version must be 2 or 3.");
        return 0;
    }
}
