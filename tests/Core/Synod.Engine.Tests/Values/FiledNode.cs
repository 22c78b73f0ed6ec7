using System.Buffers;
using System.Text;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Values;
using Synod.Paxos;

namespace Synod.Engine.Tests.Values;

/// <summary>A node whose values move to files early. A store in memory gets the same commands.</summary>
internal sealed class FiledNode
{
    public const int ValueBytes = 1000;
    public const int MemoryBytes = 20 * ValueBytes;

    private readonly Func<KeyValueOptions, KeyValueOptions> _adjust;
    private readonly Random _random = new(1);

    public FiledNode(Func<KeyValueOptions, KeyValueOptions>? adjust = null, bool hasValueFiles = true)
    {
        _adjust = options => (adjust ?? (static same => same))(options with
        {
            Values = new ValueOptions { MemoryBytes = MemoryBytes, SnapshotBytesMin = 5 * MemoryBytes },
            Snapshots = new SnapshotOptions { TailDecrees = 0, SliceBytes = 4 * ValueBytes },
            Compaction = CompactionOptions.Off,
        });
        Life = new WholeNode(_adjust, hasSmallDisk: true, hasValueFiles: hasValueFiles);
    }

    public WholeNode Life { get; private set; }

    public OrderedStore Model { get; } = new();

    public OrderedStore Store => Life.Node.State.Store;

    public MemoryDisk Disk => Life.ValueDisk;

    public List<string> Files => NamesOf("values-0");

    public List<string> Snapshots => NamesOf("snapshot-");

    public long FileBytes => Files.Sum(Disk.LengthOf);

    public static byte[] Key(int number) => Encoding.ASCII.GetBytes($"k{number:d5}");

    /// <summary>All bytes of a store's complete snapshot.</summary>
    public static byte[] Content(IStateMachine store)
    {
        var (cursor, all, slice) = (store.OpenSnapshot(), new List<byte>(), new ByteWriter());
        for (var hasMore = true; hasMore; slice.Clear())
        {
            hasMore = cursor.WriteSlice(slice, int.MaxValue);
            all.AddRange(slice.Span);
        }

        cursor.Close();
        return [.. all];
    }

    public byte[] NewValue(int bytes = ValueBytes)
    {
        var value = new byte[bytes];
        _random.NextBytes(value);
        return value;
    }

    /// <summary>Starts again, as after a crash.</summary>
    public void Restart() => Life = new WholeNode(_adjust, hasSmallDisk: true, Life, hasValueFiles: true);

    public void Fill(int from, int count)
    {
        for (var key = from; key < from + count; key++)
        {
            Assert.Null(Put(key, NewValue()));
        }
    }

    public Failure? Put(int key, byte[] value) =>
        Run(writer => writer.Put(new PutOperation { Key = Key(key), Value = value }));

    public void Delete(int key) =>
        Assert.Null(Run(writer => writer.DeleteRange(new DeleteOperation { Key = Key(key) })));

    /// <summary>Compacts all history.</summary>
    public void Compact()
    {
        Touch();
        Assert.Null(Run(writer => writer.Compact(Model.CurrentRevision)));
    }

    /// <summary>Writes a short value.</summary>
    public void Touch() => Assert.Null(Put(99_999, [1]));

    /// <summary>Lets time pass, with a write in each second.</summary>
    public void Idle(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            Life.Now += TimeSpan.FromSeconds(1);
            Touch();
        }
    }

    /// <summary>Runs a command, and compares its outcome with that of the store in memory.</summary>
    public Failure? Run(Action<CommandWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(bytes);
        writer.Begin();
        write(writer);
        var request = new Write(bytes.WrittenMemory);
        Life.Node.Submit(request);
        Life.RunUntil("the command ends", () => request.Outcome is not null || request.Failure is not null);
        if (request.Outcome is { } outcome)
        {
            var expected = Model.Apply(Slot.Zero.Next, bytes.WrittenSpan, wantOutcome: true)!;
            Assert.NotEmpty(expected.ToBytes().ToArray());
            Assert.True(expected.ToBytes().Span.SequenceEqual(outcome.ToBytes().Span));
        }

        return request.Failure;
    }

    public void AssertEqualsModel()
    {
        Touch(); // After a restart, it waits until the node has applied its journal.
        Assert.True(Content(Model).AsSpan().SequenceEqual(Content(Store)));
    }

    private List<string> NamesOf(string prefix) =>
        [.. Disk.List().Where(name => name.StartsWith(prefix, StringComparison.Ordinal))];

    private sealed class Write(ReadOnlyMemory<byte> command) : WriteRequest(command)
    {
        public Outcome? Outcome { get; private set; }

        public Failure? Failure { get; private set; }

        public override void Applied(Outcome outcome, OrderedStore store) => Outcome = outcome;

        public override void Fail(Failure failure) => Failure = failure;
    }
}
