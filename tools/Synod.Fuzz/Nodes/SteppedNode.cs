using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;
using Synod.Storage.Journals;

namespace Synod.Fuzz.Nodes;

/// <summary>
/// A node of the product without threads, files, sockets and clock. The caller gives it its turns. It is cheap enough
/// that each input gets a new one, so a finding can be repeated.
/// </summary>
internal abstract class SteppedNode(uint number) : IPeers
{
    protected const ulong ClusterId = 7;

    /// <summary>A node that is still busy after so many turns at one instant would never sleep.</summary>
    private const int TurnsMax = 10_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(50);
    private static readonly TimeSpan IdleStep = TimeSpan.FromMilliseconds(10);

    private readonly object _gate = new();
    private readonly Queue<PeerEvent> _events = new();
    private bool _isWoken;

    public NodeId Self { get; } = new(number);

    public Instant Now { get; private set; } = new(1_000_000_000);

    /// <summary>Receives the packets that the node sends.</summary>
    public Action<NodeId, byte[]>? Sent { get; set; }

    /// <summary>Whether the node has refused a packet.</summary>
    public bool HasRefused { get; private set; }

    /// <summary>Why the node has stopped, or null.</summary>
    protected abstract string? Fault { get; }

    protected JournalOptions Journal => new()
    {
        Identity = IdentityOf(Self),
        SegmentBytes = 256 << 10,
        BatchBytesMax = 64 << 10,
        GatheredBytesMax = 64 << 10,
        WriteBytesMax = 64 << 10,
        CarryBytesMax = 1 << 10,
    };

    /// <summary>Ends a wait of <see cref="RunUntil"/>. Any thread may call it.</summary>
    public void Wake()
    {
        lock (_gate)
        {
            _isWoken = true;
            Monitor.Pulse(_gate);
        }
    }

    public void Receive(NodeId from, byte[] packet) =>
        _events.Enqueue(new PeerEvent(PeerEventKind.Frame, from, LaneOf(packet), packet, IdentityOf(from), null));

    public void SetLink(NodeId peer, bool isUp)
    {
        foreach (var lane in Enum.GetValues<PeerLane>())
        {
            _events.Enqueue(new PeerEvent(
                isUp ? PeerEventKind.LinkUp : PeerEventKind.LinkDown, peer, lane, default, IdentityOf(peer),
                isUp ? null : "closed", Configuration.FirstIncarnation, LinkLevel.Own));
        }
    }

    /// <summary>Lets time pass, and then runs turns until the node has nothing to do.</summary>
    public void Step(TimeSpan time = default)
    {
        Now += time;
        for (var turns = 0; turns < TurnsMax; turns++)
        {
            var next = Turn();
            if (Fault is { } fault)
            {
                throw new FindingException($"the node has stopped: {fault}");
            }
            if (!WasWoken(0) && next > Now)
            {
                return;
            }
        }
        throw new FindingException("the node stays busy although no time passes");
    }

    /// <summary>Runs the node until a condition holds, which can depend on work of the thread pool.</summary>
    public void RunUntil(Func<bool> condition, string what)
    {
        var begun = TimeProvider.System.GetTimestamp();
        for (Step(); !condition(); Step(WasWoken(milliseconds: 1) ? default : IdleStep))
        {
            if (TimeProvider.System.GetElapsedTime(begun) > Patience)
            {
                throw new FindingException($"a hang: waited for {what}");
            }
        }
    }

    /// <summary>Runs the node until a task ends, and throws the exception of the task.</summary>
    public void Await(Task task, string what)
    {
        task.ContinueWith(_ => Wake(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        RunUntil(() => task.IsCompleted, what);
        task.GetAwaiter().GetResult();
    }

    bool IPeers.TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        Sent?.Invoke(to, frame.ToArray());
        return true;
    }

    bool IPeers.TryTakeEvent(out PeerEvent e, PeerLane upTo) => _events.TryDequeue(out e);

    void IPeers.Refuse(NodeId peer, string reason) => HasRefused = true;

    protected static DataIdentity IdentityOf(NodeId node) => new(16 + node.Number);

    protected virtual PeerLane LaneOf(byte[] packet) => PeerLane.Data;

    /// <summary>Gives each actor a turn. Returns when the next one is due.</summary>
    protected abstract Instant Turn();

    private bool WasWoken(int milliseconds)
    {
        lock (_gate)
        {
            var wasWoken = _isWoken || (milliseconds > 0 && Monitor.Wait(_gate, milliseconds));
            _isWoken = false;
            return wasWoken;
        }
    }
}
