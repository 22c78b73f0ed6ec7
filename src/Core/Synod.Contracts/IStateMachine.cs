using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Contracts;

/// <summary>
/// The result of one command, for the node whose client waits for it. Created only when a client waits, or when the
/// command belongs to a client session.
/// </summary>
public abstract class Outcome
{
    /// <summary>
    /// The outcome as bytes, which must be the same on all replicas. Called only for commands of a client session,
    /// whose retries get these bytes. It must not throw. By default there are no bytes, and a retry learns only that
    /// the command was applied.
    /// </summary>
    public virtual ReadOnlyMemory<byte> ToBytes() => default;
}

/// <summary>
/// The state that a log of commands builds up. It must be deterministic: the same commands in the same slots give the
/// same state and the same <see cref="EffectSum"/> on every replica. One actor owns it, so it needs no locks.
/// </summary>
/// <remarks>
/// A state machine that is <see cref="IDisposable"/> is disposed when the node ends, and when the state of a snapshot
/// takes its place. A disposable <see cref="ISnapshotBuilder"/> is disposed if its state is not used.
/// </remarks>
public interface IStateMachine
{
    /// <summary>
    /// Applies one command. It must not throw for an invalid command. Such a command changes nothing, and its outcome
    /// reports the error. All replicas must treat it the same.
    /// </summary>
    /// <param name="slot">
    /// The slot of the command. Slots come in order, each once; slots without a command are left out.
    /// </param>
    /// <param name="command">The bytes of the command, valid during the call.</param>
    /// <param name="wantOutcome">Whether the outcome is needed. This differs between replicas and must not change the
    /// effects.</param>
    /// <returns>The outcome, or null if it is not wanted.</returns>
    Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome);

    /// <summary>
    /// The last slot whose effects survive a crash; zero for a state machine in memory. After a restart, commands up to
    /// this slot are not applied again. A state machine on disk must then have the effects of exactly these commands.
    /// </summary>
    Slot DurableUpTo { get; }

    /// <summary>
    /// A checksum of the state. Equal states must have equal checksums, and different states should have different
    /// ones. Replicas compare their checksums at the same slot, and a replica that differs from the majority stops. A
    /// state that is built from a snapshot must have the same checksum as the original state. If the checksum cannot be
    /// computed from the state, for example because it covers the history, the snapshot must contain it.
    /// </summary>
    ulong EffectSum { get; }

    /// <summary>The version of the snapshot format that <see cref="OpenSnapshot"/> writes.</summary>
    byte FormatVersion { get; }

    /// <summary>
    /// Opens a cursor over the state as it is now. Commands are applied while the cursor is read, and a backup can open
    /// a second one.
    /// </summary>
    ISnapshotCursor OpenSnapshot();

    /// <summary>Starts to build another state from a snapshot. The current state does not change.</summary>
    /// <param name="formatVersion">The version in which the snapshot was written.</param>
    /// <returns>The builder, or null if this version of the program cannot read that format.</returns>
    ISnapshotBuilder? BuildFromSnapshot(byte formatVersion);
}

/// <summary>Reads a state as it was when the cursor was opened, slice by slice.</summary>
public interface ISnapshotCursor
{
    /// <summary>The number of records written so far. At the end the builder must have read the same number.</summary>
    long Written { get; }

    /// <summary>Writes the next slice.</summary>
    /// <param name="into">Receives the slice.</param>
    /// <param name="bytesMax">
    /// The slice should end with the record that reaches this length. An empty or longer one, up to 2 GB, works too.
    /// </param>
    /// <returns>False after the last slice.</returns>
    bool WriteSlice(ByteWriter into, int bytesMax);

    /// <summary>
    /// Releases the resources of the cursor. Called once, even if the cursor was not read to its end.
    /// </summary>
    void Close();
}

/// <summary>
/// Builds a state from the slices of a snapshot. The bytes come from a peer or a disk, so they may be wrong.
/// </summary>
public interface ISnapshotBuilder
{
    /// <summary>The number of records read so far.</summary>
    long Taken { get; }

    /// <summary>
    /// Takes the next slice, in the order in which the cursor wrote them. Its memory is used again after the call.
    /// </summary>
    /// <returns>Null, or the damage of the slice.</returns>
    string? Take(ReadOnlyMemory<byte> slice);

    /// <summary>
    /// Completes the state; null if slices are missing or contradict each other. Its
    /// <see cref="IStateMachine.EffectSum"/> must be that of the state that was written. The node may still discard the
    /// new state. A state machine on disk must therefore keep the old state until the first call of
    /// <see cref="IStateMachine.Apply"/> on the new one.
    /// </summary>
    IStateMachine? Finish();
}
