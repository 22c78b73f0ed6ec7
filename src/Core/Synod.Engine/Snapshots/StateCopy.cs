using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Snapshots;

/// <summary>What a copy of a state needs beside its slices, so that it can become a snapshot.</summary>
/// <param name="Slot">The last slot that the state includes.</param>
/// <param name="EffectSum">See <see cref="IStateMachine.EffectSum"/>.</param>
/// <param name="FormatVersion">See <see cref="IStateMachine.FormatVersion"/>.</param>
internal readonly record struct StateLabel(Slot Slot, ulong EffectSum, byte FormatVersion);

/// <summary>A state with secrets that must stay in its cluster, because they yield logins.</summary>
internal interface IStateWithSecrets
{
    /// <summary>Like <see cref="IStateMachine.OpenSnapshot"/>, for a backup.</summary>
    ISnapshotCursor OpenWithoutSecrets();
}

/// <summary>
/// Reads a state machine for a backup, as it was at one slot. Only <see cref="Abandon"/> may be called outside the
/// apply actor.
/// </summary>
internal sealed class StateCopy
{
    private readonly ISnapshotCursor _cursor;
    private volatile bool _isAbandoned;

    internal StateCopy(Slot slot, IStateMachine machine)
    {
        Label = new StateLabel(slot, machine.EffectSum, machine.FormatVersion);
        _cursor = machine is IStateWithSecrets state ? state.OpenWithoutSecrets() : machine.OpenSnapshot();
    }

    /// <summary>Describes the state.</summary>
    public StateLabel Label { get; }

    /// <summary>
    /// Whether no slice can be read any more, because the state was replaced, writes need the space, or the node stops.
    /// </summary>
    public bool IsClosed { get; private set; }

    /// <inheritdoc cref="ISnapshotCursor.Written"/>
    public long Written => _cursor.Written;

    internal ISnapshotCursor Cursor => _cursor;

    internal bool IsAbandoned => _isAbandoned;

    /// <summary>The copy keeps all that later commands replace. So it is closed after so many bytes of them.</summary>
    internal long CommandBytesLeft { get; set; } = long.MaxValue;

    /// <summary>Whether it was closed because writes need its space.</summary>
    internal bool GaveWay { get; set; }

    /// <inheritdoc cref="ISnapshotCursor.WriteSlice"/>
    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        Check.That(!IsClosed);
        return _cursor.WriteSlice(into, bytesMax);
    }

    /// <summary>Lets the apply actor release the copy in its next turn.</summary>
    public void Abandon() => _isAbandoned = true;

    internal void Close()
    {
        IsClosed = true;
        _cursor.Close();
    }
}
