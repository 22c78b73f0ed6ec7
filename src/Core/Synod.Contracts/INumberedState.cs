using Synod.Paxos;

namespace Synod.Contracts;

/// <summary>
/// A state that gives its writes growing numbers, which clients see. A member that is recovered alone also applies the
/// writes that it had only accepted. The lost members may have shown the same numbers for other writes.
/// </summary>
internal interface INumberedState
{
    /// <summary>The number of the last write.</summary>
    long LastNumber { get; }

    /// <summary>The number after which writes continue if the log has no further command up to this slot.</summary>
    long NumberAt(Slot slot) => LastNumber;

    /// <summary>
    /// Skips numbers before the last writes. They were applied with their first numbers, because one of them can
    /// compare the number of another. The state takes no further command, and only writes a snapshot.
    /// </summary>
    /// <param name="certain">The last number of a write that is known to be chosen. A higher one exists.</param>
    /// <param name="count">What is added to each higher number.</param>
    void MoveNumbers(long certain, long count);
}
