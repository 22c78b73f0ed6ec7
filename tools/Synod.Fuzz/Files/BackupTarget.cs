using System.Text;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Fuzz.Nodes;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.KeyValue.Archives;
using Synod.Node.Backup;
using Synod.Node.Settings;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Logs;
using Synod.Node.Stores.Registers;
using Synod.Paxos;
using Synod.Registers.Requests;
using Synod.Registers.Storage;
using Synod.Storage.Snapshots;

namespace Synod.Fuzz.Files;

/// <summary>
/// A backup. Each part of the input is the kind and the content of a record, which gets its checksum here. An input of
/// one part is the file itself. A node must be able to load what is restored.
/// </summary>
internal sealed class BackupTarget : FuzzTarget
{
    private const int RecordsMax = 64;
    private const int SliceBytes = 64;

    private static readonly StoreName Group = new(1, "a", HasLog: true);
    private static readonly NodeUrl Url = new("127.0.0.1", 1);

    public override string Name => "backup";

    public override string[] Assemblies => ["Synod.Hosting", "Synod.KeyValue", "Synod.Registers"];

    public override IEnumerable<string> Words => ["keys", "registers", "s3", "<~~>"];

    public override IEnumerable<byte[]> Seeds()
    {
        byte[][] keys = [.. LogRecords(BoltTarget.StoreOf(keys: 3, valueBytes: 2))];
        byte[][] group =
        [
            Label(effectSum: 5, format: 1), Record(RecordKind.More, static w => w.U64(7)),
            Record(LogPart.Slice, static w => w.I64(1)), End,
        ];
        var registers = Record(RegisterRecords.Several, static w =>
        {
            foreach (var (key, ticks) in new[] { ("a", -1), ("b", TimeSpan.TicksPerSecond) })
            {
                w.Bytes(Encoding.UTF8.GetBytes(key));
                w.Bytes("value"u8);
                w.U64(3);
                w.I64(ticks);
            }
        });
        var round = Record(RegisterRecords.Round, static w => w.U64(9));
        var chunk = Record(BlobPart.Chunk, static _ => { });
        return
        [
            Parts.Join([Header(), .. keys]),
            Parts.Join([Header(Group, Group with { Number = 2, Text = "b" }), .. keys, .. group, .. group]),
            Parts.Join(Header(StoreName.Registers), End, registers, round, End),
            Parts.Join(Header(StoreName.Objects), End, chunk, registers, round, End),
            Seal([Header(), .. keys]),
        ];
    }

    private static byte[] End => [(byte)RecordKind.StoreEnd];

    protected override bool Run(byte[] input)
    {
        var parts = Parts.Split(input, RecordsMax);
        var file = parts.Count == 1 ? input : Seal(parts);
        try
        {
            var archive = new ArchiveReader(new MemoryStream(file), progress: null, default);
            archive.ReadAll(store => RestoreInMemory(archive, store));
            // A journal on a real disk fills whole segments, which takes too long for each input.
            if (archive.Header.Stores.All(static store => store.HasLog))
            {
                RestoreOnDisk(file);
            }
            return true;
        }
        catch (BackupException refusal)
        {
            Require(!refusal.Message.Any(char.IsControl), "a refusal has control characters");
            return false;
        }
    }

    private static void RestoreInMemory(ArchiveReader archive, StoreName store)
    {
        if (store.HasLog)
        {
            return;
        }
        var node = new RegistersNode(1, 1, new CompareAndSet(), restore: files => ReadRegisters(archive, files));
        foreach (var key in KeysOf(node.Node.Table).ToList())
        {
            var before = node.Node.Table.Find(key.Span).AcceptedBallot;
            var change = new Overwrite(key);
            node.Node.Submit(change);
            node.Await(change.Ended.Task, "a change of a restored register");
            Require(
                change.Ended.Task.Result is RegisterFailure.TooLarge
                || node.Node.Table.Find(key.Span).AcceptedBallot > before, "a restored register cannot be changed");
        }
    }

    private static void ReadRegisters(ArchiveReader archive, RegisterFiles files)
    {
        for (; archive.Kind is RegisterRecords.Several or BlobPart.Chunk; archive.Next())
        {
            if (archive.Kind == RegisterRecords.Several)
            {
                RegisterRecords.Read(archive, register => files.Add(register.Key.Span, register.State));
            }
        }
        files.Finish(RegisterRecords.ReadRound(archive, bump: null, new Epoch(Epoch.FloorMax)));
    }

    private static IEnumerable<ReadOnlyMemory<byte>> KeysOf(RegisterTable table)
    {
        for (var found = table.TryNext([], true, out var key, out _); found;
            found = table.TryNext(key.Span, false, out key, out _))
        {
            yield return key;
        }
    }

    private static void RestoreOnDisk(byte[] file)
    {
        var directory = Directory.CreateTempSubdirectory("synod-fuzz-");
        try
        {
            BackupFile.Restore(new MemoryStream(file), new NodeHostOptions
            {
                Name = "n1",
                DataDirectory = directory.FullName,
                ListenClientUrls = [Url],
                AdvertiseClientUrls = [Url],
                ListenPeerUrl = Url,
                InitialCluster = [new ClusterMember("n1", Url)],
            });
            var snapshot = new SnapshotArchive();
            snapshot.Take(File.ReadAllBytes(directory.GetFiles("snapshot-*").Single().FullName));
            Require(snapshot.End() is null, "a node cannot load the restored keys");
        }
        catch (BackupException)
        {
            Require(directory.GetFileSystemInfos().Length == 0, "a refused restore has left files");
            throw;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static byte[] Seal(IEnumerable<byte[]> records)
    {
        var chain = SnapshotChunk.FirstChain;
        return [.. records.Where(static record => record.Length > 0).SelectMany(
            record => SnapshotChunk.Seal(record[0], ArchiveHeader.FormatVersion, record.AsSpan(1), ref chain))];
    }

    private static byte[] Header(params StoreName[] others) =>
    [
        (byte)RecordKind.Header,
        .. new ArchiveHeader(1, DateTimeOffset.UnixEpoch, "n1", 100, [StoreName.Keys, .. others]).ToBytes().Span,
    ];

    private static byte[] Label(ulong effectSum, byte format) => Record(LogPart.Label, w =>
    {
        w.Slot(new Slot(100));
        w.U64(effectSum);
        w.U8(format);
    });

    private static IEnumerable<byte[]> LogRecords(IStateMachine machine)
    {
        yield return Label(machine.EffectSum, machine.FormatVersion);
        var cursor = machine.OpenSnapshot();
        for (var hasMore = true; hasMore;)
        {
            yield return Record(LogPart.Slice, w =>
            {
                hasMore = cursor.WriteSlice(w, SliceBytes);
                w.I64(cursor.Written);
            });
        }
        yield return End;
    }

    private static byte[] Record(RecordKind kind, Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        write(writer);
        return [(byte)kind, .. writer.Span];
    }

    private sealed class Overwrite(ReadOnlyMemory<byte> key)
        : ChangeRequest(key, CompareAndSet.Encode(CompareAndSet.AnyVersion, "new"u8))
    {
        public TaskCompletionSource<RegisterFailure?> Ended { get; } = new();

        public override void Done(ReadOnlyMemory<byte> outcome) => Ended.SetResult(null);

        public override void Fail(RegisterFailure failure) => Ended.SetResult(failure);
    }
}
