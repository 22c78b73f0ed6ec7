using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Scripts;
using Synod.KeyValue.Access;

namespace Synod.Api.Redis.Sessions;

/// <summary>Finds the keys of a command and asks the <see cref="Rights"/> of the caller about them.</summary>
internal static class CommandRights
{
    private const int ScriptKeyCountIndex = 2;

    /// <summary>Whether a command uses no data, so that every user may run it.</summary>
    public static bool UsesNoData(Arguments arguments) => arguments.Name switch
    {
        "subscribe" => AreLocalChannels(arguments),
        "info" => !ServerInfo.AsksForKeyspace(arguments),
        var name =>
            IsOpenToAll(name) || name is "ping" or "echo" or "select" or "config" or "cluster" or "time" or "role"
            or "command" or "client" or "script" or "multi" or "discard" or "unwatch" or "unsubscribe" or "punsubscribe"
            or "sunsubscribe" or "sentinel" or "readonly" or "readwrite" or "asking" or "wait",
    };

    /// <summary>The error for a command that the caller may not run, or null.</summary>
    public static string? RefusalOf(Rights rights, Command command, ClientSession session) =>
        rights.IsRoot || IsOpenToAll(command.Arguments.Name) ? null
        : !rights.IsUser ? "NOAUTH Authentication required."
        : Allows(rights, command.Arguments, session) ? null
        : "NOPERM this user has no permissions to run this command or to access one of its keys";

    private static bool IsOpenToAll(string name) => name is "auth" or "hello" or "quit" or "reset";

    private static bool AreLocalChannels(Arguments arguments)
    {
        var areLocal = arguments.Count > 1;
        for (var index = 1; areLocal && index < arguments.Count; index++)
        {
            areLocal = Topic.Of(ChannelKind.Plain, arguments[index]).IsLocal;
        }
        return areLocal;
    }

    /// <summary>A command that is not listed needs the role root.</summary>
    private static bool Allows(Rights rights, Arguments arguments, ClientSession session) => arguments.Name switch
    {
        "watch" => AllowsEach(rights, arguments, isRead: true),
        var name when KeysCommand.Find(name) is { } several =>
            AllowsKeys(rights, arguments, several.KeyIndexes(arguments), several.IsRead),
        "eval" or "evalsha" or "eval_ro" or "evalsha_ro" => arguments.Count <= ScriptKeyCountIndex
            || ScriptCommands.FindKeys(arguments, out var keys) is not null
            || AllowsKeys(rights, arguments, keys, ScriptCommands.IsReadOnly(arguments)),

        // A channel has the permissions of the key with its name.
        "publish" or "spublish" => arguments.Count < 2 || rights.MayWrite(arguments[1]),
        "subscribe" or "ssubscribe" => UsesNoData(arguments) || AllowsEach(rights, arguments, isRead: true),
        "psubscribe" => MayListEach(rights, arguments, first: 1),
        "pubsub" => rights.MayReadAll
            || (arguments.Count > 2 && (arguments.Is(1, "NUMSUB"u8) || arguments.Is(1, "SHARDNUMSUB"u8)
            ? AllowsEach(rights, arguments, isRead: true, first: 2)
            : MayListEach(rights, arguments, first: 2))),
        "info" => UsesNoData(arguments) || rights.MayReadAll,
        // The rights can have changed since the commands were queued.
        "exec" => session.Transaction.Queued.All(queued => Allows(rights, queued.Arguments, session)),
        "keys" => arguments.Count < 2 || MayList(rights, arguments[1]),
        "scan" => MayScan(rights, arguments),
        "dbsize" or "randomkey" => rights.MayReadAll,
        "export" => arguments.Count > 2 ? MayReadPrefix(rights, arguments[2]) : rights.MayReadAll,
        "flushall" or "flushdb" => rights.MayWriteAll,
        "client" => arguments.Count < 2 || !arguments.Is(1, "LIST"u8),
        "script" => arguments.Count < 2 || !arguments.Is(1, "FLUSH"u8),
        _ => CommandTable.Find(arguments[0]) is { IsInternal: false } function
            ? AllowsKey(rights, arguments, function.KeyIndex, function.IsRead)
            : UsesNoData(arguments),
    };

    private static bool AllowsKeys(Rights rights, Arguments arguments, int[] indexes, bool isRead)
    {
        var isAllowed = true;
        foreach (var index in indexes)
        {
            isAllowed &= AllowsKey(rights, arguments, index, isRead);
        }
        return isAllowed;
    }

    private static bool AllowsEach(Rights rights, Arguments arguments, bool isRead, int first = 1)
    {
        var isAllowed = true;
        for (var index = first; isAllowed && index < arguments.Count; index++)
        {
            isAllowed = AllowsKey(rights, arguments, index, isRead);
        }
        return isAllowed;
    }

    /// <summary>
    /// A change also needs the right to read, because its answer can show the value. A command without its key fails
    /// later with Redis's error.
    /// </summary>
    private static bool AllowsKey(Rights rights, Arguments arguments, int index, bool isRead) =>
        index >= arguments.Count || (rights.MayRead(arguments[index]) && (isRead || rights.MayWrite(arguments[index])));

    private static bool MayListEach(Rights rights, Arguments arguments, int first)
    {
        var isAllowed = true;
        for (var index = first; isAllowed && index < arguments.Count; index++)
        {
            // A name without a wildcard matches only itself.
            var pattern = arguments[index];
            isAllowed = GlobPattern.PrefixOf(pattern).Length == pattern.Length
                ? rights.MayRead(pattern) : MayList(rights, pattern);
        }
        return isAllowed;
    }

    private static bool MayScan(Rights rights, Arguments arguments)
    {
        var isAllowed = rights.MayReadAll;
        for (var index = 2; index + 1 < arguments.Count; index += 2)
        {
            // The last pattern counts.
            isAllowed = arguments.Is(index, "MATCH"u8) ? MayList(rights, arguments[index + 1]) : isAllowed;
        }
        return isAllowed;
    }

    private static bool MayList(Rights rights, ReadOnlySpan<byte> pattern) =>
        MayReadPrefix(rights, GlobPattern.PrefixOf(pattern));

    private static bool MayReadPrefix(Rights rights, ReadOnlySpan<byte> prefix)
    {
        var stem = prefix.TrimEnd(byte.MaxValue);
        byte[] end = stem.IsEmpty ? [0] : [.. stem[..^1], (byte)(stem[^1] + 1)];
        return rights.MayRead(prefix, end);
    }
}
