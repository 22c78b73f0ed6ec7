using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.RequestIds;

/// <summary>
/// One member's part in the replicated clock that ages request ids (decision 0129). The clock is a counter in a row. A
/// voter votes for the next tick when it has seen the present one for a period, and a majority of the votes advances
/// the counter. So two ticks are at least a period apart, whatever a minority measures. No date takes part, and a stop
/// or a restore only delays the next tick.
/// </summary>
internal sealed class IdClock
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>It allows for a clock that runs up to 1 % too fast.</summary>
    private static readonly TimeSpan Wait = Period * 1.01;

    /// <summary>The other keys of its table are members, with the tick that each has voted for.</summary>
    private static readonly RowKey Present = new(RowKey.Ticks, "");

    private Row? _seen;
    private TimeSpan? _seenSince;

    public static int TickOf(Rows rows) => NumberIn(rows.Find(Present));

    /// <summary>The vote of this member; null if it must wait, or if no id needs the clock.</summary>
    /// <param name="rows">The present rows.</param>
    /// <param name="now">The time on a monotonic clock of this process, read after the rows.</param>
    /// <param name="members">The members.</param>
    /// <param name="rules">Those of the cluster.</param>
    public Upkeep.Step? VoteAt(Rows rows, TimeSpan now, UpkeepMembers members, IdRules rules)
    {
        var present = rows.Find(Present);
        if (_seenSince is null || !ReferenceEquals(present, _seen))
        {
            _seen = present;
            _seenSince = now;
        }
        var isNeeded = rows.Ids?.TickBefore(0) is { } newest && !rules.IsOld(newest, NumberIn(present));
        return isNeeded && now - _seenSince >= Wait && members.Voters.Contains(members.Self)
            ? new Upkeep.Step(nameof(Vote), work => Vote(work, present, members))
            : null;
    }

    private static void Vote(UnitOfWork work, Row? seen, UpkeepMembers members)
    {
        if (!ReferenceEquals(work.Find(Present), seen))
        {
            return;
        }
        var next = NumberIn(seen) + 1;
        var voted = Array.FindAll(members.Voters, voter => NumberIn(work.Find(new(RowKey.Ticks, voter))) == next);
        if (voted.Union([members.Self]).Count() > members.Voters.Length / 2)
        {
            foreach (var voter in work.Rows.Of(RowKey.Ticks).Keys.Where(static key => key != Present.Key))
            {
                work.Put(new(RowKey.Ticks, voter), null);
            }
            work.Put(Present, ShapeJson.RowOfNumber(next));
        }
        else if (!voted.Contains(members.Self))
        {
            work.Put(new(RowKey.Ticks, members.Self), ShapeJson.RowOfNumber(next));
        }
    }

    private static int NumberIn(Row? row) => row is null ? 0 : (int)ShapeJson.ReadNumber(row);
}
