using Synod.Engine.Apply;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Builds a state from a peer's snapshot on the apply actor, while the present state stays in use. The new state
/// replaces the present one only after all of it was checked, at the slot that the core names.
/// </summary>
internal sealed class SnapshotBuilder(NodeOptions options, SnapshotBoard board, ReplicatedState state)
{
    private const int PiecesPerTurn = 1;

    private StateInstaller? _installer;
    private BuildReport? _unposted;
    private Slot _slot;

    /// <summary>Takes the pieces that have arrived.</summary>
    /// <returns>Whether there is more to do.</returns>
    public bool Turn()
    {
        for (var i = 0; i < PiecesPerTurn && board.Building.TryTake(out var piece); i++)
        {
            Take(piece);
        }
        if (_unposted is { } report && board.Built.TryPost(report))
        {
            _unposted = null;
        }
        return board.Building.Count > 0 || _unposted is not null;
    }

    /// <summary>Returns the state of this slot. It must be complete and reported to the core.</summary>
    public StateInstaller Take(Slot slot)
    {
        Check.That(_installer is { IsComplete: true } && _slot == slot);
        var installer = _installer!;
        _installer = null;
        return installer;
    }

    /// <summary>Gives up the state that is being built, if there is one.</summary>
    public void Discard()
    {
        _installer?.Discard();
        _installer = null;
    }

    /// <summary>Gives up the state of this slot, if there is one.</summary>
    public void Discard(Slot slot)
    {
        if (slot == _slot)
        {
            Discard();
        }
    }

    private void Take(in SnapshotPiece piece)
    {
        if (piece.Step == SnapshotStep.Drop)
        {
            Discard(piece.Slot);
            // It replaces a report for which the core no longer waits.
            _unposted = new BuildReport(piece.Slot, null, IsDropped: true);
            return;
        }
        if (piece.Offset == 0)
        {
            Discard();
            _installer = new StateInstaller(state.Machine);
            _slot = piece.Slot;
        }
        if (_installer is null || piece.Slot != _slot)
        {
            return;
        }
        _installer.Take(piece.Bytes.Span);
        if (piece.Step == SnapshotStep.Last)
        {
            _installer.End();
            var error = _installer.Error ?? SnapshotRecovery.WrongFor(options, state, _installer.Header!, _slot);
            if (error is not null)
            {
                Discard();
            }
            _unposted = new BuildReport(_slot, error) { Configuration = _installer?.Header?.Changed };
        }
    }
}
