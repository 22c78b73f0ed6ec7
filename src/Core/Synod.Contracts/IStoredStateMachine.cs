using Synod.Paxos;

namespace Synod.Contracts;

/// <summary>
/// A state machine whose own files take the place of periodic snapshots. The node copies its state only for a peer that
/// cannot catch up from the log. If the files are lost, the other members refill the node.
/// </summary>
/// <remarks>
/// To report damaged files at the start, throw an <c>InvalidDataException</c>. To report a full disk or another error
/// of intact files, throw a <see cref="StateStorageException"/>.
/// </remarks>
public interface IStoredStateMachine : IStateMachine
{
    /// <summary>Whether this instance has files. Otherwise it gets periodic snapshots.</summary>
    bool IsStored { get; }

    /// <summary>
    /// Makes this state durable, also one that was built from a snapshot. Afterwards
    /// <see cref="IStateMachine.DurableUpTo"/> is at least the slot, also after a crash.
    /// </summary>
    /// <param name="slot">The slot that this state belongs to. It can be later than that of its last command.</param>
    void Flush(Slot slot);
}
