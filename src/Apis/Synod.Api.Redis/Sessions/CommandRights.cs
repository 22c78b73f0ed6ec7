using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Audit;
using Synod.KeyValue.Access;

namespace Synod.Api.Redis.Sessions;

/// <summary>Asks the <see cref="Rights"/> of the caller about a command, as its row of the table says.</summary>
internal static class CommandRights
{
    /// <summary>Whether a command uses no data, so that it needs no confirmed rights and no database.</summary>
    public static bool UsesNoData(Arguments arguments) => UsesNoData(CommandTable.Find(arguments[0]), arguments);

    /// <summary>The error for a command that the caller may not run, or null.</summary>
    public static string? RefusalOf(Rights rights, Command command, ClientSession session) =>
        rights.IsRoot || CommandTable.Find(command.Arguments[0]) is { IsOpenToAll: true } ? null
        : !rights.IsUser ? "NOAUTH Authentication required."
        : Allows(rights, command.Arguments, session) ? null
        : "NOPERM this user has no permissions to run this command or to access one of its keys";

    /// <summary>Whether a user without the role root may run a command.</summary>
    public static bool Allows(Rights rights, Arguments arguments, ClientSession session) =>
        CommandTable.Find(arguments[0]) switch
        {
            { Rule: { } rule } => rule(rights, arguments, session),
            { Keys.IsNone: false } spec => RefusedKeyIn(rights, arguments, spec) is null,
            var spec => UsesNoData(spec, arguments),
        };

    /// <summary>The first key, channel or pattern of a command that a user may not use.</summary>
    public static AuditObject SubjectOf(Rights rights, Arguments arguments) => CommandTable.Find(arguments[0]) switch
    {
        { Subject: { } subject } => subject(rights, arguments),
        { Keys.IsNone: false } spec => Named("key", arguments, RefusedKeyIn(rights, arguments, spec)),
        _ => default,
    };

    public static AuditObject Named(string kind, Arguments arguments, int? index) =>
        index < arguments.Count ? AuditObject.Of(kind, arguments[index.Value]) : default;

    public static bool MayReadEach(Rights rights, Arguments arguments, int first = 1) =>
        UnreadableIn(rights, arguments, first) is null;

    public static bool MayListEach(Rights rights, Arguments arguments, int first = 1) =>
        UnlistableIn(rights, arguments, first) is null;

    public static int? UnreadableIn(Rights rights, Arguments arguments, int first = 1)
    {
        for (var index = first; index < arguments.Count; index++)
        {
            if (!rights.MayRead(arguments[index]))
            {
                return index;
            }
        }
        return null;
    }

    public static int? UnlistableIn(Rights rights, Arguments arguments, int first = 1)
    {
        for (var index = first; index < arguments.Count; index++)
        {
            // A name without a wildcard matches only itself.
            var pattern = arguments[index];
            var isAllowed = GlobPattern.PrefixOf(pattern).Length == pattern.Length
                ? rights.MayRead(pattern) : MayList(rights, pattern);
            if (!isAllowed)
            {
                return index;
            }
        }
        return null;
    }

    public static bool MayScan(Rights rights, Arguments arguments, ClientSession session) =>
        PatternOfScan(arguments) is { } index ? MayList(rights, arguments[index]) : rights.MayReadAll;

    /// <summary>The last pattern counts.</summary>
    public static int? PatternOfScan(Arguments arguments)
    {
        int? last = null;
        for (var index = 2; index + 1 < arguments.Count; index += 2)
        {
            last = arguments.Is(index, "MATCH"u8) ? index + 1 : last;
        }
        return last;
    }

    public static bool MayList(Rights rights, ReadOnlySpan<byte> pattern) =>
        MayReadPrefix(rights, GlobPattern.PrefixOf(pattern));

    public static bool MayReadPrefix(Rights rights, ReadOnlySpan<byte> prefix)
    {
        var stem = prefix.TrimEnd(byte.MaxValue);
        byte[] end = stem.IsEmpty ? [0] : [.. stem[..^1], (byte)(stem[^1] + 1)];
        return rights.MayRead(prefix, end);
    }

    private static bool UsesNoData(CommandSpec? spec, Arguments arguments) =>
        spec is not null && (spec.IsOpenToAll || spec.UsesNoData?.Invoke(arguments) == true);

    /// <summary>
    /// A change also needs the right to read, because its answer can show the value. A command without its keys fails
    /// later with Redis's error.
    /// </summary>
    private static int? RefusedKeyIn(Rights rights, Arguments arguments, CommandSpec spec)
    {
        foreach (var index in spec.Keys.IndexesIn(arguments))
        {
            if (!rights.MayRead(arguments[index]) || !(spec.IsRead || rights.MayWrite(arguments[index])))
            {
                return index;
            }
        }
        return null;
    }
}
