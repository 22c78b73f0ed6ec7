using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>
/// Decides in which configurations a node's registers vote, and whether their copy is ready. They vote only after the
/// log of group 0 has admitted the data directory. So a member that has lost its disk cannot vote on registers either.
/// </summary>
/// <param name="store">The store that the registers belong to.</param>
/// <param name="log">The node of group 0.</param>
/// <param name="directory">The identity of the data directory.</param>
/// <param name="configure">
/// Gives the registers their voters and the previous ones. Returns false if they refuse.
/// </param>
internal sealed class RegisterCopy(
    StoreName store, StateMachineNode log, DataIdentity directory, Func<Configuration, Configuration?, bool> configure)
{
    private static readonly TimeSpan AdmissionPollEvery = TimeSpan.FromMilliseconds(5);

    private ulong _configured;
    private ulong _writtenUnder;

    /// <summary>The newest configuration under which all registers are written. Any thread may read it.</summary>
    public ulong WrittenUnder
    {
        get => Volatile.Read(ref _writtenUnder);
        set => Volatile.Write(ref _writtenUnder, value);
    }

    /// <summary>Whether the node must have a complete copy to be ready. A learner has none.</summary>
    public bool IsWanted => !NodeState.StaysLearner(log.Membership, log.Status.Self);

    /// <summary>
    /// Takes part in a configuration if this incarnation votes in it, or voted in the one before. Call it before each
    /// turn of the registers, and when the member list has changed.
    /// </summary>
    /// <returns>When it is due again, because the admission wakes no other store.</returns>
    public Instant Follow(Instant now)
    {
        if (!log.Status.Serving)
        {
            return _configured == 0 ? now + AdmissionPollEvery : Instant.Never;
        }
        var list = log.Membership.List!;
        // A learner can get its vote back, and must be empty then. It lost that vote before these registers began.
        if (list.Voters.Number > _configured
            && list.Find(log.Status.Self) is { Role: not MemberRole.Learner } own && own.Identity == directory
            && (own.IsVoter || list.PreviousVoters?.IncarnationOf(own.Id) == own.Incarnation)
            && configure(list.Voters, list.PreviousVoters))
        {
            Volatile.Write(ref _configured, list.Voters.Number);
        }
        return Instant.Never;
    }

    /// <summary>
    /// The present status. Only the first change of members after the start counts. Otherwise each change would make
    /// all members unready at the same time. Any thread may call it.
    /// </summary>
    /// <param name="isFaulted">Whether a fault has stopped the registers.</param>
    /// <param name="catchUps">The complete comparisons with a majority since the start.</param>
    /// <param name="fetched">The registers that the comparisons have fetched.</param>
    public StoreStatus Check(bool isFaulted, long catchUps, long fetched)
    {
        var under = WrittenUnder;
        var lack = !IsWanted ? null
            : Volatile.Read(ref _configured) == 0 ? "has no vote yet"
            : under == 0 ? "waits until all keys are written under the new members"
            : catchUps == 0 ? $"compares its keys with a majority; {fetched} fetched"
            : null;
        var status = isFaulted ? StoreStatus.Faulted(store)
            : new StoreStatus(store, lack is null ? StoreCondition.Ready : StoreCondition.Incomplete, lack ?? "");
        return status with { WrittenUnder = under };
    }
}
