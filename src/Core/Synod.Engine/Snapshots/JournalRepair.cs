using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Makes a damaged part of the journal unnecessary: it asks for a new snapshot, and trims the journal up to the damage.
/// Until the next snapshot, the older one cannot replace the new one. The core actor calls the methods.
/// </summary>
internal sealed class JournalRepair(LogHost host, SnapshotBoard board, Action wakeApply)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private Slot _wanted;
    private Instant _askAt = Instant.Never;

    public void Turn(Instant now)
    {
        if (host.TakeDamagedUpTo() is var damaged && damaged != Slot.Zero)
        {
            (_wanted, _askAt) = (Slot.Max(_wanted, damaged), now);
        }
        if (now >= _askAt)
        {
            _askAt = Instant.Never;
            board.NewestSound = new Slot(_wanted.Number - 1); // The snapshot begins when the slot is applied.
            board.IsOwnWanted = true;
            wakeApply();
        }
    }

    public void Take(Instant now, in SnapshotEvent e)
    {
        if (_wanted == Slot.Zero || e.Kind is not (SnapshotEventKind.Durable or SnapshotEventKind.Failed))
        {
            return;
        }
        if (e is { Kind: SnapshotEventKind.Durable, Origin: SnapshotOrigin.Own } && e.File.Slot >= _wanted)
        {
            host.Trim(_wanted);
            (_wanted, _askAt) = (Slot.Zero, Instant.Never);
        }
        else
        {
            _askAt = e.Kind == SnapshotEventKind.Failed ? now + RetryAfter : now;
        }
    }
}
