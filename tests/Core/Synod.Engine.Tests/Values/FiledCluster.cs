using System.Buffers;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Values;
using Synod.Paxos;
using static Synod.Engine.Tests.Values.FiledNode;

namespace Synod.Engine.Tests.Values;

/// <summary>Three nodes whose first values are in files, and no longer in their journals.</summary>
internal sealed class FiledCluster
{
    public const int Keys = 300;
    private const int RoundsMax = 20_000;

    private readonly WholeNode[] _nodes = new WholeNode[3];
    private readonly bool[] _isDown = new bool[3];
    private readonly Func<KeyValueOptions, KeyValueOptions> _adjust;

    public FiledCluster(Func<KeyValueOptions, KeyValueOptions>? adjust = null)
    {
        _adjust = adjust ?? (static same => same);
        for (var node = 0; node < _nodes.Length; node++)
        {
            Start(node);
        }

        for (var key = 0; key < Keys; key++)
        {
            Put(0, key, ValueOf(key));
        }

        RunUntil("all have applied all", () => _nodes.All(each => each.Node.State.Store.KeyCount == Keys));
    }

    /// <summary>Whether the network loses the packets about values.</summary>
    public bool LosesValues { get; set; }

    public int ValuePackets { get; private set; }

    public int Leader => (int)_nodes[0].Node.Status.Leader.Number - 1;

    public WholeNode this[int node] => _nodes[node];

    public static byte[] ValueOf(int key)
    {
        var value = new byte[ValueBytes];
        new Random(key).NextBytes(value);
        return value;
    }

    public static RecordedWrite Command(Action<CommandWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(bytes);
        writer.Begin();
        write(writer);
        return new RecordedWrite(bytes.WrittenSpan.ToArray());
    }

    /// <summary>Starts a node, as after a crash if it has run.</summary>
    public void Start(int node)
    {
        var life = _nodes[node] = new WholeNode(
            options => _adjust(options with
            {
                Self = IdOf(node),
                Identity = IdentityOf(node),
                Members = [.. Enumerable.Range(0, 3).Select(n => new InitialMember(IdOf(n), $"n{n + 1}", ["u"]))],
                Values = new ValueOptions { MemoryBytes = MemoryBytes, SnapshotBytesMin = 5 * MemoryBytes },
                Snapshots = new SnapshotOptions { TailDecrees = 0, SliceBytes = 4 * ValueBytes },
                Compaction = CompactionOptions.Off,
            }),
            hasSmallDisk: true, _nodes[node], seed: 1000 * (ulong)(node + 1), hasValueFiles: true);
        life.Peers.OnSentOnLane = (to, lane, frame) => Carry(node, (int)to.Number - 1, lane, frame);
        _isDown[node] = false;
        foreach (var peer in Running.Where(peer => peer != node))
        {
            life.Now = _nodes[peer].Now;
            foreach (var lane in Enum.GetValues<PeerLane>())
            {
                Post(PeerEventKind.LinkUp, node, peer, lane, default);
                Post(PeerEventKind.LinkUp, peer, node, lane, default);
            }
        }
    }

    public void Kill(int node)
    {
        _isDown[node] = true;
        foreach (var peer in Running)
        {
            Array.ForEach(Enum.GetValues<PeerLane>(), lane => Post(PeerEventKind.LinkDown, node, peer, lane, default));
        }
    }

    /// <summary>Changes a bit of the first value of a key.</summary>
    /// <returns>The name of the file.</returns>
    public string Rot(int node, int key)
    {
        var disk = _nodes[node].ValueDisk;
        foreach (var name in disk.List().Where(static name => name.StartsWith("values-0", StringComparison.Ordinal)))
        {
            var bytes = new byte[disk.LengthOf(name)];
            disk.Read(name, 0, bytes);
            if (bytes.AsSpan().IndexOf(ValueOf(key)) is var at and >= 0)
            {
                disk.Rot(name, at);
                return name;
            }
        }

        throw new InvalidOperationException($"No file has the value of key {key}.");
    }

    public void Put(int node, int key, byte[] value) =>
        Assert.Null(Run(node, Command(writer => writer.Put(new PutOperation { Key = Key(key), Value = value }))));

    public Failure? Run(int node, RecordedWrite write)
    {
        _nodes[node].Node.Submit(write);
        RunUntil("the command ends", () => write.Ended.Count > 0);
        return write.Ended.Failure;
    }

    public (Failure? Failure, byte[]? Value) Get(int node, int key)
    {
        var read = new KeyRead(key);
        _nodes[node].Node.Submit(read);
        RunUntil("the read ends", () => read.Result is not null);
        return read.Result!.Value;
    }

    /// <summary>Reads as a client that retries. Each failure must allow that.</summary>
    public byte[]? GetRepaired(int node, int key)
    {
        for (var attempt = 0; attempt < RoundsMax; attempt++)
        {
            var (failure, value) = Get(node, key);
            if (failure != Failure.ValueDamaged)
            {
                Assert.Null(failure);
                return value;
            }
        }

        throw new TimeoutException($"Key {key} is not repaired.");
    }

    public void Pass(TimeSpan time)
    {
        var end = _nodes[Running.First()].Now + time;
        RunUntil("the time passes", () => _nodes[Running.First()].Now >= end);
    }

    /// <summary>Gives turns to all nodes. None may stop, or refuse a peer.</summary>
    public void RunUntil(string what, Func<bool> condition)
    {
        for (var round = 0; !condition(); round++)
        {
            Assert.True(round < RoundsMax, what);
            foreach (var node in Running.Select(node => _nodes[node]))
            {
                node.Turn();
                Assert.True(node.Node.Fault is null, node.Node.Fault);
                Assert.Empty(node.Peers.Refusals);
            }
        }
    }

    public void AssertEqualStores()
    {
        Put(Running.First(), Keys, [1]);
        var states = Running.Select(node => _nodes[node].Node.State).ToList();
        RunUntil("all have applied all", () => states.All(state => state.AppliedUpTo == states[0].AppliedUpTo));
        Assert.Single(states.Select(static state => state.Store.EffectSum).Distinct());
        Assert.All(states, state => Assert.True(Content(states[0].Store).SequenceEqual(Content(state.Store))));
    }

    private IEnumerable<int> Running =>
        Enumerable.Range(0, 3).Where(node => _nodes[node] is not null && !_isDown[node]);

    private static NodeId IdOf(int node) => new((uint)node + 1);

    private static DataIdentity IdentityOf(int node) => new(17 + (uint)node);

    private void Carry(int from, int to, PeerLane lane, byte[] frame)
    {
        var isValue = PacketStart.KindOf(frame) == PacketKind.Value;
        ValuePackets += isValue ? 1 : 0;
        if (!_isDown[to] && !(isValue && LosesValues))
        {
            Post(PeerEventKind.Frame, from, to, lane, frame);
        }
    }

    private void Post(PeerEventKind kind, int from, int to, PeerLane lane, ReadOnlyMemory<byte> frame) =>
        _nodes[to].Peers.Events.Add(new PeerEvent(kind, IdOf(from), lane, frame, IdentityOf(from), "", 1));

    private sealed class KeyRead(int key) : ReadRequest(linearizable: false), IKeyValueSink
    {
        private byte[]? _value;

        public (Failure?, byte[]?)? Result { get; private set; }

        public override void Run(OrderedStore store)
        {
            var sink = this;
            store.Range(new RangeQuery { Key = Key(key) }, ref sink);
            Result = (null, _value);
        }

        public override void Fail(Failure failure) => Result = (failure, null);

        public void Take(in KeyValueView keyValue) => _value = keyValue.Value.ToArray();
    }
}
