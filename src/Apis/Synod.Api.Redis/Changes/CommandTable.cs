using System.Collections.Frozen;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Locks;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Scripts;
using Synod.Api.Redis.Sessions;
using Synod.Api.Redis.Strings;
using Synod.Api.Redis.Transactions;

namespace Synod.Api.Redis.Changes;

/// <summary>All commands, by name. The rows stand beside their implementations.</summary>
internal static class CommandTable
{
    private const int NameBytesMax = 32;

    private static readonly FrozenDictionary<string, CommandSpec> Commands = new[]
    {
        Light(StringCommands.All, ExpiryCommands.All, KeyspaceCommands.All, CompareCommands.All, LockCommands.All),
        RangeCommands.All, CounterCommands.All, BitCommands.All, BitFields.All, CommonSubsequence.All,
        CollectionCommands.All, HashCommands.All, SetCommands.All, SetCombinations.All, ListCommands.All,
        ListSearches.All, SortedSetCommands.All, SortedSetRanges.All, SortedSetCombinations.All,
        ScanCommands.All, ExportCommand.All, ScriptCommands.All, TransactionCommands.All, ChannelCommands.All,
        ConnectionCommands.All, ClientCommands.All, ServerInfo.All, CommandList.All, SentinelCommands.All,
        ClusterCommands.All, TransactionChange.All, ScriptChange.All, PipelineChange.All, PartChange.All,
        Unsupported.All,
    }.SelectMany(static rows => rows).ToDictionary(static command => command.Name) // This refuses a repeated name.
        .ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    private static readonly FrozenDictionary<string, CommandSpec>.AlternateLookup<ReadOnlySpan<char>> ByName =
        Commands.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The commands that clients can use.</summary>
    public static IEnumerable<CommandSpec> All =>
        Commands.Values.Where(static command => command is { IsInternal: false, IsUnsupported: false });

    /// <summary>Finds a command of a client or script.</summary>
    /// <param name="name">The name, in upper or lower case.</param>
    public static CommandSpec? Find(ReadOnlySpan<byte> name) =>
        FindRow(name) is { IsInternal: false } command ? command : null;

    /// <summary>Finds the command of a change, which can be internal.</summary>
    public static CommandSpec? FindChange(ReadOnlySpan<byte> name) =>
        FindRow(name) is { } command ? command.Function is null ? command.ChangeOfSameName : command : null;

    private static CommandSpec[] Light(params CommandSpec[][] groups) =>
        [.. groups.SelectMany(static rows => rows).Select(static row => row with { IsLight = true })];

    private static CommandSpec? FindRow(ReadOnlySpan<byte> name)
    {
        if (name.Length > NameBytesMax)
        {
            return null;
        }
        Span<char> text = stackalloc char[name.Length];
        for (var i = 0; i < name.Length; i++)
        {
            text[i] = (char)name[i];
        }
        return ByName.TryGetValue(text, out var command) ? command : null;
    }
}
