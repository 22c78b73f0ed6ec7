using Synod.Contracts;
using Synod.Storage.Values;

namespace Synod.Engine.Snapshots;

/// <summary>A value that a slice leaves out.</summary>
/// <param name="Position">The position in the slice before which its bytes belong.</param>
/// <param name="Place">Where the bytes are.</param>
internal readonly record struct OmittedValue(int Position, ValuePlace Place);

/// <summary>
/// A state machine that moves values into <see cref="ValueFiles"/>. The snapshots on its own disk name these values.
/// Peers and backups get the values themselves, so they need not know of the files. A command may throw a
/// <see cref="DamagedValueException"/> before it has any effect. The engine applies it again later.
/// </summary>
internal interface IFiledStateMachine : IStateMachine
{
    /// <summary>Whether the state machine is set up to use files.</summary>
    bool WantsFiles { get; }

    /// <summary>The files; null if the state machine has got none.</summary>
    ValueFiles? Files { get; }

    /// <summary>Whether a value of this state is in a file.</summary>
    bool HasFiledValues { get; }

    /// <summary>The bytes that have moved to files since the last snapshot. A start repeats that.</summary>
    long BytesFiledSinceSnapshot { get; }

    /// <summary>The bytes of files that justify a snapshot.</summary>
    long SnapshotAfterBytes { get; }

    /// <summary>The values of which the state has only length and checksum.</summary>
    IReadOnlyCollection<DamagedValue> Lost { get; }

    /// <summary>Gives the files to an empty state, and to all states that its builders make.</summary>
    void Use(ValueFiles files);

    /// <summary>Resets <see cref="BytesFiledSinceSnapshot"/>.</summary>
    void SnapshotBegun();

    /// <summary>Like <see cref="IStateMachine.OpenSnapshot"/>, for the node's own disk.</summary>
    IFiledCursor OpenLocalSnapshot();

    /// <summary>Returns a value for a peer; empty if the state does not have it.</summary>
    /// <exception cref="StateStorageException">Its file cannot be read.</exception>
    ReadOnlySpan<byte> Find(ValueName name);

    /// <summary>Whether the state still has the value at its damaged place.</summary>
    bool Needs(DamagedValue value);

    /// <summary>Takes the verified bytes of a damaged value, if the state still needs them.</summary>
    void Restore(DamagedValue value, byte[] bytes);

    /// <summary>Moves a damaged value to <see cref="Lost"/>, so that snapshots no longer need its bytes.</summary>
    /// <returns>False while a member may run a release that cannot read such a snapshot.</returns>
    bool TryGiveUp(DamagedValue value);
}

/// <summary>A state, or its builder, that keeps files from being deleted.</summary>
internal interface IValueFileUser
{
    /// <summary>Called when the state is replaced or discarded. Its values cannot be read afterwards.</summary>
    void ReleaseFiles();
}

/// <summary>A cursor that leaves values out. Those count for the length at which a slice ends.</summary>
internal interface IFiledCursor : ISnapshotCursor
{
    /// <summary>All files that the cursor may name.</summary>
    IReadOnlyList<ValueFile> Files { get; }

    /// <summary>The values that the last slice has left out, in order.</summary>
    IReadOnlyList<OmittedValue> Omitted { get; }
}

/// <summary>A builder for the slices of an <see cref="IFiledCursor"/>.</summary>
internal interface IFiledBuilder : ISnapshotBuilder
{
    /// <inheritdoc cref="ISnapshotBuilder.Take"/>
    string? Take(ReadOnlyMemory<byte> slice, IReadOnlyList<OmittedValue> omitted);
}
