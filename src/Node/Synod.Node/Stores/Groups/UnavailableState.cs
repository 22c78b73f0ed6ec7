using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Node.Stores.Groups;

/// <summary>Takes the place of a state machine that could not be created. Its node is stopped and never runs.</summary>
internal sealed class UnavailableState(StateStorageException cause) : IStateMachine
{
    public StateStorageException Cause => cause;

    public Slot DurableUpTo => Slot.Zero;

    public ulong EffectSum => throw cause;

    public byte FormatVersion => throw cause;

    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome) => throw cause;

    public ISnapshotCursor OpenSnapshot() => throw cause;

    public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => throw cause;
}
