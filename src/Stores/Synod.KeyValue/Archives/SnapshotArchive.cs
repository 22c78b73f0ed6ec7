using Synod.Engine.Snapshots;
using Synod.Paxos;

namespace Synod.KeyValue.Archives;

/// <summary>
/// Reads a snapshot that an earlier version of Synod saved. The file consists of the chunks of a snapshot file, zeros
/// up to a multiple of 512 bytes, and a SHA-256 hash. The host checks the hash. Snapshots are now saved in etcd's
/// format.
/// </summary>
internal sealed class SnapshotArchive
{
    private readonly StateInstaller _installer = new(new OrderedStore(), isPadded: true);

    /// <summary>Whether a file starts like such a snapshot. The rest can still be damaged.</summary>
    /// <param name="start">The first bytes of the file.</param>
    public static bool IsOne(ReadOnlySpan<byte> start) => SnapshotHeader.HasMagic(start);

    /// <summary>Reads the next bytes. The hash at the end is not included.</summary>
    public void Take(ReadOnlySpan<byte> bytes) => _installer.Take(bytes);

    /// <summary>Ends the input.</summary>
    /// <returns>Null, or why the snapshot cannot be used.</returns>
    public string? End()
    {
        _installer.End();
        return _installer.Error;
    }

    /// <summary>Returns the state. Call it only after <see cref="End"/> returned null.</summary>
    public RestorableState State()
    {
        Check.That(_installer.IsComplete);
        return new RestorableState(_installer.Header!.Slot, (OrderedStore)_installer.Machine!);
    }
}
