using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Paxos;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;

namespace Synod.Engine.Snapshots;

/// <summary>A snapshot of this node's state, from its first slice until the disk has stored or refused it.</summary>
/// <param name="cursor">Reads the state.</param>
/// <param name="files">Receives the slices.</param>
/// <param name="retention">Keeps the files of values that the snapshot names; null if it names none.</param>
/// <param name="trial">Builds a second state from the slices, to show that they can be read; or null.</param>
internal sealed class RunningSnapshot(
    StateCursor cursor, Mailbox<SnapshotPiece> files, ValueRetention? retention, StateInstaller? trial)
{
    private StateInstaller? _trial = trial;

    /// <summary>A slice for which the disk had no room.</summary>
    private SnapshotPiece? _unposted;

    public Slot Slot { get; } = cursor.Slot;

    /// <summary>The numbers of the files that the snapshot names.</summary>
    public IReadOnlyList<uint> ValueFiles { get; } = [.. cursor.ValueFiles];

    /// <summary>The bytes of the decrees between the snapshot before and this one.</summary>
    public required long DecreeBytes { get; init; }

    /// <summary>The bytes of the slices so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes of the values that these slices only name.</summary>
    public long OmittedBytes { get; private set; }

    /// <summary>Whether the disk has got a slice. Only then does a report of the disk concern this snapshot.</summary>
    public bool HasPosted { get; private set; }

    public bool HasPostedAll { get; private set; }

    public bool HasPassedTrial { get; private set; }

    /// <summary>Reads the next slice, unless the last one still waits.</summary>
    /// <returns>False if the snapshot has failed, because it must contain a value that is damaged.</returns>
    public bool TryRead(int sliceBytes)
    {
        Check.That(!HasPostedAll);
        if (_unposted is not null)
        {
            return true;
        }
        byte[] bytes;
        try
        {
            bytes = cursor.Next(sliceBytes);
        }
        catch (DamagedValueException)
        {
            files.TryPost(new SnapshotPiece(SnapshotOrigin.Own, Slot, 0, default, SnapshotStep.Drop));
            return false;
        }
        ContinueTrial(bytes);
        var step = cursor.IsAtEnd ? SnapshotStep.Last : SnapshotStep.Piece;
        _unposted = new(SnapshotOrigin.Own, Slot, Bytes, bytes, step) { OmittedBytes = cursor.OmittedBytes };
        OmittedBytes = cursor.OmittedBytes ?? 0;
        Bytes += bytes.Length;
        return true;
    }

    /// <summary>Passes the slice that was read to the disk. Returns false if that has no room.</summary>
    public bool TryPost()
    {
        Check.That(_unposted is not null);
        if (!files.TryPost(_unposted.Value))
        {
            return false;
        }
        _unposted = null;
        HasPosted = true;
        HasPostedAll = cursor.IsAtEnd;
        return true;
    }

    /// <summary>Frees what the snapshot holds, also before its last slice.</summary>
    public void Close()
    {
        retention?.End();
        DiscardTrial();
        if (!HasPostedAll)
        {
            cursor.Close();
        }
    }

    private void ContinueTrial(byte[] bytes)
    {
        if (_trial is null)
        {
            return;
        }
        _trial.Take(bytes);
        if (_trial.Error is { } error)
        {
            throw new InvalidOperationException(
                $"The state machine cannot read its own snapshot: {error}. The snapshot is not used, and the journal "
                + "keeps all commands. Correct the state machine and start the node again.");
        }
        if (_trial.IsComplete)
        {
            HasPassedTrial = true;
            DiscardTrial();
        }
    }

    private void DiscardTrial()
    {
        _trial?.Discard();
        _trial = null;
    }
}
