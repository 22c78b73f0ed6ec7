using System.Globalization;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;

namespace Synod.Typed;

/// <summary>
/// What makes a typed state degraded. None of it is unhealthy, because a deployment must go on to end most of it, and
/// a full state still serves reads and removals.
/// </summary>
internal static class StateWarnings
{
    private const int FullPercent = 80;

    /// <returns>The text, and a kind that does not change with its numbers; null if all is well.</returns>
    public static (string Kind, string Text)? FirstOf(
        ContractState replica, WriterRules rules, UnreadableRow? unreadable, string? delay)
    {
        var rows = replica.Rows;
        if (rows.Bytes > rules.BytesMax / 100 * FullPercent)
        {
            return ("memory", string.Create(
                CultureInfo.InvariantCulture,
                $"it takes {rows.Bytes} of {rules.BytesMax} bytes of memory, and refuses to grow above that"));
        }
        if (rules.Ids.YoungIdsIn(rows) is var young && young * 100 > (long)rules.Ids.IdsMax * FullPercent)
        {
            return ("ids", string.Create(
                CultureInfo.InvariantCulture,
                $"{young} of at most {rules.Ids.IdsMax} request ids are too recent to be forgotten, and it refuses new "
                + $"ids above that; raise {nameof(SynodNodeOptions.RequestIdBytesMax)} on every member"));
        }
        if (delay is not null)
        {
            return ("deployment", $"its deployment cannot end: {delay}");
        }
        if (unreadable is not null)
        {
            return ("row", $"the requests for a row fail: {unreadable.Reason}");
        }
        var text = replica.Schema.Indexes.Select(index => ProblemOf(index, rows))
            .FirstOrDefault(static problem => problem is not null);
        return text is null ? null : (text, text);
    }

    private static string? ProblemOf(DeclaredIndex index, Rows rows)
    {
        try
        {
            return index.MisfitsIn(rows).Any()
                ? $"{index.Title} waits until all members have its table's upgrades"
                : null;
        }
#pragma warning disable CA1031 // A row has changed since its check. Upgrades and constructors can throw anything.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return e.Message;
        }
    }
}
