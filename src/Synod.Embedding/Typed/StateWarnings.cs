using System.Globalization;
using Synod.Contracts.Typed;

namespace Synod.Typed;

/// <summary>
/// What makes a typed state degraded. None of it is unhealthy, because a deployment must go on to end most of it, and
/// a full state still serves reads and removals.
/// </summary>
internal static class StateWarnings
{
    private const int FullPercent = 80;

    /// <returns>The text, and a kind that does not change with its numbers; null if all is well.</returns>
    public static (string Kind, string Text)? FirstOf(TypedStateMachine replica, WriterRules rules, MemberView members)
    {
        var rows = replica.Rows;
        if (rows.Bytes > rules.BytesMax / 100 * FullPercent)
        {
            return ("memory", string.Create(
                CultureInfo.InvariantCulture,
                $"it takes {rows.Bytes} of {rules.BytesMax} bytes of memory, and refuses to grow above that"));
        }
        var own = new StateShape(replica.Schema.Tables);
        var text = replica.Schema.Indexes.Select(index => ProblemOf(index, rows, rules)).OfType<string>().Concat(
            from other in InstanceShape.AllIn(rows)
            where other.Member != members.Members.Self
            from conflict in own.ConflictsWith(new(other.Shape.Tables))
            select $"{members.NameOf(other.Member)} runs another version: {conflict}").FirstOrDefault();
        return text is null ? null : (text, text);
    }

    private static string? ProblemOf(DeclaredIndex index, Rows rows, WriterRules rules)
    {
        try
        {
            return !rules.IsUpgraded && !index.ExistsIn(rows) ? $"{index.Title} waits {StateUpkeep.UntilUpgraded}"
                : index.MisfitsIn(rows).Any() ? $"{index.Title} waits until all members have its table's upgrades"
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
