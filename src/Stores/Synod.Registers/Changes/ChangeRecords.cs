using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Deletion;

namespace Synod.Registers.Changes;

/// <summary>
/// Lets each change happen at most once, although several rounds and nodes can propose it. For that, a register stores
/// the numbers of its recent changes.
/// </summary>
internal sealed class ChangeRecords(RegisterContent content, BallotSource ballots, Horizons horizons)
{
    /// <summary>Whether the rounds of two nodes have met in the register whose changes are being applied.</summary>
    public bool IsContended { get; set; }

    /// <summary>The lowest sequence of a change whose client still waits.</summary>
    public static ulong OldestOwn(ReadOnlySpan<PendingChange> pending)
    {
        var oldest = ulong.MaxValue;
        foreach (ref readonly var change in pending)
        {
            if (change.IsChange && change.Request is not null)
            {
                oldest = Math.Min(oldest, change.Id.Sequence);
            }
        }
        return oldest;
    }

    /// <summary>
    /// Gives new numbers to this node's changes that the chosen value of a register has overtaken. No node can apply
    /// them under their old numbers any more.
    /// </summary>
    /// <remarks>
    /// The value must be chosen. A value that phase 1 has found can still disappear, and then another node could apply
    /// a forwarded change under its old number too.
    /// </remarks>
    public void Renumber(KeyProposer key)
    {
        Check.That(content.TryRead(key.Proposer.Value));
        foreach (ref var change in key.Pending)
        {
            if (change.IsChange && change.Request is not null
                && (Find(change.Id, out var last) is { } kept
                    ? kept.Status == KeptStatus.NotDone : last >= change.Id.Sequence))
            {
                change.Renumber(ballots);
            }
        }
    }

    /// <summary>Whether the register stores a change from the same node and incarnation.</summary>
    public bool Keeps(Value? value, in ChangeId id)
    {
        Check.That(content.TryRead(value));
        foreach (ref readonly var kept in content.Kept)
        {
            if (kept.Id.HasSameOrigin(id))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Stores that a change has written nothing, if the change was forwarded. Another copy of it could still reach the
    /// node that received it, and write there later. A contended register stores every change, because a node can
    /// forward only to a register that has one of its changes.
    /// </summary>
    public bool KeepNotDone(in PendingChange change)
    {
        var isForwarded = change.WasForwarded || change.Request is null;
        if (!isForwarded && !IsContended)
        {
            return false;
        }
        content.Keep(new KeptChange(change.Id, KeptStatus.NotDone, default), change.ForgetBelow);
        return true;
    }

    /// <summary>
    /// Whether the register shows that the change was already applied, or that it never will be. Without this check, a
    /// change that is proposed twice would be applied twice.
    /// </summary>
    public bool IsKnown(ref PendingChange change)
    {
        if (Find(change.Id, out var last) is { } kept)
        {
            (change.Status, change.Outcome) = (kept.Status switch
            {
                KeptStatus.Done => ChangeStatus.Done,
                KeptStatus.OutcomeRemoved => ChangeStatus.OutcomeRemoved,
                _ => ChangeStatus.Overtaken,
            }, kept.Outcome);
            return true;
        }
        if (change.Request is not null && change.FirstRound <= horizons.Highest && change.RisesBefore != horizons.Rises)
        {
            // A majority can have applied the change, and removed the register without asking this node.
            (change.Status, change.Outcome) = (ChangeStatus.OutcomeRemoved, default);
            return true;
        }
        if (last == 0 && change.Request is null)
        {
            // The register may have been removed and created again since the change was forwarded. Its record of the
            // change is then lost, so this node declines the change. The other node proposes its first change of a
            // register itself. Later changes are compared with that one.
            change.Status = ChangeStatus.Declined;
            return true;
        }
        change.Status = last < change.Id.Sequence ? ChangeStatus.Waiting : ChangeStatus.Overtaken;
        return change.Status == ChangeStatus.Overtaken;
    }

    /// <summary>Finds a change among those that the register stores.</summary>
    /// <param name="id">The change.</param>
    /// <param name="last">
    /// If the change is not found: the highest number of a change of the same node; 0 if there is none.
    /// </param>
    private KeptChange? Find(in ChangeId id, out ulong last)
    {
        last = 0;
        foreach (ref readonly var kept in content.Kept)
        {
            if (kept.Id == id)
            {
                return kept;
            }
            if (kept.Id.Node == id.Node)
            {
                var isLater = kept.Id.Incarnation > id.Incarnation;
                last = Math.Max(last, isLater ? ulong.MaxValue : kept.Id.HasSameOrigin(id) ? kept.Id.Sequence : 0);
            }
        }
        return null;
    }
}
