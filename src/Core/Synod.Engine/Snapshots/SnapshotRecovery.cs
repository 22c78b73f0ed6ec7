using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>Finds the newest intact snapshot at the start, and restores the state from it.</summary>
internal sealed class SnapshotRecovery(NodeOptions options, INodeObserver observer)
{
    private const int ReadBytes = 256 << 10;

    /// <summary>The usable snapshots in order of their slots. Those before the newest were not read.</summary>
    public List<SnapshotFile> Found { get; } = [];

    /// <summary>Damaged or unusable files.</summary>
    public List<string> Damaged { get; } = [];

    /// <summary>Installs the newest intact snapshot, if there is one.</summary>
    public void Run(IDisk disk, ReplicatedState state)
    {
        var omitted = state.Filed?.Files is { } files ? LocalSnapshot.Survey(disk, files) : [];
        var names = disk.List();
        for (var i = names.Count - 1; i >= 0; i--)
        {
            if (!SnapshotName.TryParse(names[i], out var slot))
            {
                continue;
            }
            if (Found.Count > 0)
            {
                Found.Insert(0, FileOf(slot, disk.LengthOf(names[i])));
                continue;
            }
            var error = Read(disk, names[i], slot, state, out var installer, out var length);
            if (error is null)
            {
                state.Install(installer);
                Found.Add(FileOf(slot, length));
                observer.Snapshot(new SnapshotNotice(SnapshotNoticeKind.Recovered, slot, length));
            }
            else
            {
                installer.Discard();
                Damaged.Add(names[i]);
                observer.Snapshot(new SnapshotNotice(SnapshotNoticeKind.Refused, slot, length, Text: error));
            }
        }

        SnapshotFile FileOf(Slot slot, long length) =>
            new(slot, length) { OmittedBytes = omitted.TryGetValue(slot, out var bytes) ? bytes : null };
    }

    /// <summary>Why an intact snapshot does not belong to this node, or null.</summary>
    public static string? WrongFor(NodeOptions options, ReplicatedState state, SnapshotHeader header, Slot slot) =>
        header.ClusterId != options.ClusterId ? $"it is of another cluster ({header.ClusterId:x16})"
        : header.Slot != slot ? $"it is of slot {header.Slot}"
        : header.Group != options.Group ? $"it is of group {header.Group}"
        : header.Configuration != state.Configuration?.Number ? null
        : header.Voters.SequenceEqual(state.Configuration.Voters) ? null
        : "it has other members";

    private string? Read(
        IDisk disk, string name, Slot slot, ReplicatedState state, out StateInstaller installer, out long length)
    {
        // A state machine that has stored more than the snapshot holds keeps its state, and needs only the sessions.
        installer =
            new StateInstaller(state.Machine, readsMachine: state.Machine.DurableUpTo < slot) { IsLocal = true };
        length = 0;
        try
        {
            length = disk.LengthOf(name);
            var buffer = new byte[Math.Min(length, ReadBytes)];
            for (var at = 0L; at < length && installer.Error is null && !installer.IsComplete;)
            {
                var count = disk.Read(name, at, buffer);
                if (count == 0)
                {
                    return "it cannot be read to its end";
                }
                installer.Take(buffer.AsSpan(0, count));
                at += count;
            }
        }
        catch (IOException e) when (!DiskErrors.IsOutOfDescriptors(e))
        {
            return e.Message;
        }
        catch (Exception e) when (e is IOException or StateStorageException)
        {
            // The snapshot is not damaged. The installer must not keep the files of the state machine open.
            installer.Discard();
            throw;
        }
        installer.End();
        return installer.Error ?? WrongFor(options, state, installer.Header!, slot);
    }
}
