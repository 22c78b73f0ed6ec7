using Synod.Objects.Transactions;
using Synod.Paxos;

namespace Synod.Objects;

/// <summary>How long nodes wait for the processes and clients of transactions.</summary>
internal sealed record TransactionLimits
{
    /// <summary>If no process has continued a transaction for this time, its process has ended.</summary>
    public TimeSpan AbandonedAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long objects with conflicts stay reserved for the client that merges them.</summary>
    public TimeSpan ReservedFor { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// A client that does not finish a transaction in this time after its vote loses it, because others wait.
    /// </summary>
    public TimeSpan VotedMax { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How often a process shows that it continues a transaction.</summary>
    public TimeSpan RenewEvery { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>
/// Decides for one process which open transactions it ends, and for which it shows that it is alive. Every node watches
/// all transactions, so those of a node that has crashed end as well.
/// </summary>
/// <param name="member">The number of the member.</param>
/// <param name="random">Different for each process of the member.</param>
/// <param name="limits">The limits, the same on every member.</param>
internal sealed class TransactionWatch(uint member, uint random, TransactionLimits limits)
{
    private const int MemberShift = 32;

    private Dictionary<TransactionKey, Watched> _watched = [];

    /// <summary>Identifies the process in the keys of its transactions.</summary>
    public ulong Owner { get; } = ((ulong)member << MemberShift) | random;

    /// <summary>
    /// Returns the commands that are necessary now, with their transactions. If the cluster does not answer, disconnect
    /// the client of the transaction, because other nodes will end it.
    /// </summary>
    /// <param name="now">The present time.</param>
    /// <param name="open">All transactions that are not committed.</param>
    /// <param name="hasClient">Whether a client of this process still uses a transaction.</param>
    public IReadOnlyList<(TransactionKey Key, byte[] Command)> Look(
        Instant now, IEnumerable<OpenTransactionInfo> open, Func<TransactionKey, bool> hasClient)
    {
        ArgumentNullException.ThrowIfNull(open);
        ArgumentNullException.ThrowIfNull(hasClient);
        var before = _watched;
        var commands = new List<(TransactionKey, byte[])>();
        _watched = [];
        foreach (var (key, step, state) in open)
        {
            var seen = before.GetValueOrDefault(key) ?? new Watched(step, now, now);
            seen = new Watched(
                step, seen.Step == step ? seen.StepSince : now, state == OpenState.Voted ? seen.VotedSince : now);
            _watched.Add(key, seen);
            var unchanged = now - seen.StepSince;
            var isOwn = key.Owner == Owner && hasClient(key);
            // Another process of this member was its owner, and has ended.
            var isFromLastRun = key.Owner != Owner && key.Owner >> MemberShift == member;
            var isReserving = state == OpenState.Conflicting;
            var isTooLate = isReserving ? unchanged > limits.ReservedFor
                : isOwn ? now - seen.VotedSince > limits.VotedMax
                : isFromLastRun || unchanged > limits.AbandonedAfter;
            if (isTooLate)
            {
                commands.Add((key, ObjectCommands.Expire(key, step)));
            }
            else if (isOwn && !isReserving && unchanged > limits.RenewEvery)
            {
                commands.Add((key, ObjectCommands.Renew(key)));
            }
        }
        return commands;
    }

    /// <summary>What this process has seen of an open transaction.</summary>
    /// <param name="Step">Its last step.</param>
    /// <param name="StepSince">When this process has seen the step for the first time.</param>
    /// <param name="VotedSince">When its vote had succeeded; the present time if it has not.</param>
    private sealed record Watched(ulong Step, Instant StepSince, Instant VotedSince);
}
