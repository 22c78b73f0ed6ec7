using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Engine.Snapshots;
using Synod.Node.Directories;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Snapshots;

namespace Synod.Node.Backup;

/// <summary>
/// The snapshot that a restore has given to a log. It is written again for a later slot, and stays until that is done
/// for all logs. Its methods throw an <see cref="IOException"/> if it is damaged.
/// </summary>
internal sealed class RestoredSnapshot
{
    private const int ReadBytes = 256 << 10;

    private readonly OfflineFiles _offline;
    private readonly IDataFiles _files;
    private readonly IDisk _disk;
    private readonly string _name;

    public RestoredSnapshot(OfflineFiles offline, IDataFiles files)
    {
        (_offline, _files, _disk) = (offline, files, files.OpenDisk());
        _name = NamesIn(_disk.List()).FirstOrDefault()
            ?? throw new IOException($"the restored snapshot in {files.Path} is missing");
        var (_, version, payload) = new SnapshotChunkReader(_disk, _name).Next();
        var reader = new ByteReader(payload);
        Header = SnapshotHeader.Read(ref reader, version) ?? throw Damaged("its header is malformed");
    }

    public SnapshotHeader Header { get; }

    /// <summary>Deletes the restored snapshot of a directory that has a later one.</summary>
    public static void DeleteIfMoved(IFileSystem files, string directory)
    {
        foreach (var name in NamesIn(files.FilesIn(directory)).SkipLast(1))
        {
            files.Delete(Path.Combine(directory, name));
        }
        files.SyncDirectory(directory);
    }

    /// <summary>Builds the state with the code of an empty one.</summary>
    public IStateMachine Read(IStateMachine empty)
    {
        var installer = new StateInstaller(empty) { IsLocal = true };
        var buffer = new byte[ReadBytes];
        var at = 0L;
        while (installer.Error is null && _disk.Read(_name, at, buffer) is var count and > 0)
        {
            installer.Take(buffer.AsSpan(0, count));
            at += count;
        }
        installer.End();
        return installer.Error is { } error ? throw Damaged(error) : installer.Machine!;
    }

    /// <summary>Writes a changed state as the snapshot of a later slot.</summary>
    public void Write(Slot slot, IStateMachine state)
    {
        var header = Header with { Slot = slot, EffectSum = state.EffectSum };
        new StateCursor(header, new SessionTable(), StateCursor.Open(state, isLocal: true), state.FormatVersion)
            .WriteAll(new SnapshotOptions().SliceBytes, _offline.OpenSnapshot(_files, slot));
        _disk.Close(_name); // Windows cannot delete an open file.
    }

    /// <summary>Writes the same state as the snapshot of a later slot. This needs no code of the state.</summary>
    public void Move(Slot slot)
    {
        var (chunks, write) = (new SnapshotChunkReader(_disk, _name), _offline.OpenSnapshot(_files, slot));
        var header = new ByteWriter();
        (Header with { Slot = slot }).Write(header);
        var chain = SnapshotChunk.FirstChain;
        for (var isLast = false; !isLast;)
        {
            var (kind, version, payload) = chunks.Next();
            isLast = kind == (byte)SnapshotChunkKind.End;
            var content = kind == (byte)SnapshotChunkKind.Header ? header.Span : payload.Span;
            write(SnapshotChunk.Seal(kind, version, content, ref chain), isLast);
        }
        _disk.Close(_name);
    }

    private static IEnumerable<string> NamesIn(IEnumerable<string> names) =>
        names.Where(static name => SnapshotName.TryParse(name, out _)).Order(StringComparer.Ordinal);

    private IOException Damaged(string why) => new($"{Path.Combine(_files.Path, _name)} is damaged: {why}");
}
