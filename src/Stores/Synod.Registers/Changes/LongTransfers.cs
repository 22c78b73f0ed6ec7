using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Core;

namespace Synod.Registers.Changes;

/// <summary>
/// Gives the changes of a long register time on a slow link. A change can wait for several transfers in a row: its way
/// to the owner, the round of another change, and its own. <see cref="LinkDelay.Progress"/> covers only one.
/// </summary>
internal static class LongTransfers
{
    /// <summary>A value up to this length fits into the first window of any link.</summary>
    private const int ShortBytesMax = 64 << 10;

    /// <summary>A busy link always shows progress, also if the register has no quorum.</summary>
    private const int TimeoutsMax = 10;

    /// <summary>Whether the register or its first change is long.</summary>
    public static bool AreNeeded(RegisterContext context, KeyProposer key) =>
        context.Acceptor.LengthOf(key.Key.Span) > ShortBytesMax
        || key.Pending is [{ Change.Length: > ShortBytesMax }, ..];

    /// <summary>Renews the deadlines of the changes while late bytes arrive. Transactions have their own.</summary>
    public static void Prolong(RegisterContext context, KeyProposer key)
    {
        if (key.Pending.Length == 0 || !AreNeeded(context, key)
            || context.ProgressOf(context.Others, PeerLane.Data) == TimeSpan.Zero)
        {
            return;
        }
        var timeout = context.Options.RequestTimeout;
        foreach (ref var change in key.Pending)
        {
            var more = context.Now + timeout - change.Deadline;
            if (change is { IsChange: true, IsStep: false, IsRepair: false }
                && more > TimeSpan.Zero && change.ProlongedBy + more <= timeout * TimeoutsMax)
            {
                change.Deadline += more;
                change.ProlongedBy += more;
            }
        }
    }
}
