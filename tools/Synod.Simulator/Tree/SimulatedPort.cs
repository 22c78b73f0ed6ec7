using System.Buffers.Binary;
using Synod.Paxos;
using Synod.Simulation.Nodes;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.Tree;

/// <summary>The socket of a simulated client, which takes its frames when it wants.</summary>
internal sealed class SimulatedPort : IClientPort
{
    private readonly TreeWorld _world;
    private readonly Life _life;
    private readonly Queue<byte[]> _unflushed = new();
    private readonly List<byte[]> _heldBack = [];
    private bool _isClosed;

    public SimulatedPort(TreeWorld world, Life life)
    {
        (_world, _life, HeardAt) = (world, life, world.Now);
        Handler = new ClientHandler(world.ServiceOf(life), this, new ClientIdentities(null, null));
    }

    public ClientHandler Handler { get; }

    public Queue<byte[]> Arrived { get; } = new();

    public Instant HeardAt { get; set; }

    /// <summary>Called when frames are sent.</summary>
    public Action? OnFlushed { get; set; }

    public bool IsBroken => _isClosed || _life.IsDead;

    public TreeAccess Access { get; set; } = TreeAccess.Write;

    public bool CheckRoom(bool isPing)
    {
        var isFull = !isPing && OnFlushed is null && _world.Chance.OneIn(50);
        if (isFull)
        {
            _world.World.Scheduler.After(TimeSpan.FromMilliseconds(3), Handler.Wake);
        }
        return !isFull;
    }

    public void Send(ReadOnlySpan<byte> frames)
    {
        for (var reader = new JuteReader(frames); !reader.Rest.IsEmpty && !_isClosed;)
        {
            var frame = reader.Buffer().ToArray();
            if (_world.Bug == TreeBug.LateEvents && Reply.Read(frame).IsEvent)
            {
                _heldBack.Add(frame);
                continue;
            }
            _unflushed.Enqueue(frame);
            _heldBack.ForEach(_unflushed.Enqueue);
            _heldBack.Clear();
        }
    }

    public void Ended(in Request request, ErrorCode error)
    {
        var state = _world.ServiceOf(_life).State;
        _world.Replies++;
        _world.RepliesInPauses += state.Pauses.IsPaused ? 1 : 0;
        if (_world.Bug == TreeBug.LateZxid && request.Op == OpCode.GetChildren2 && _unflushed.Count > 0)
        {
            BinaryPrimitives.WriteInt64BigEndian(_unflushed.Last().AsSpan(sizeof(int)), state.CompleteZxid);
        }
    }

    public void Flush()
    {
        while (_unflushed.TryDequeue(out var frame))
        {
            Arrived.Enqueue(frame);
        }
        OnFlushed?.Invoke();
    }

    public void Close(string? reason)
    {
        Flush();
        _isClosed = true;
    }
}
