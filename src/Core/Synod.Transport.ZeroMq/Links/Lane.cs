using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Metering;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>One lane to one peer. It has at most one session at a time, and continues to exist without one.</summary>
internal sealed class Lane(Peer peer, PeerLane which, LinkContext context) : IMeteredLane
{
    private volatile Session? _current;
    private int _linkUpsWaiting;

    public Peer Peer => peer;

    public NodeId PeerId => peer.Id;

    public string PeerName => context.Options.NameOf(peer.Id);

    public PeerLane Which => which;

    public LaneMeter Meter { get; } = new();

    public ReceiveCredit Credit { get; } = new(context.Options.ReceiveFramesMax, context.Options.ReceiveBytesMax);

    /// <summary>Limits the log lines about frames that are dropped because the queue is full.</summary>
    public LogRateLimiter QueueFullLines { get; } = new(context.Options.Clock, context.Options.RepeatedLineInterval);

    public Session? Current => _current;

    public bool IsConnected => _current is not null;

    /// <summary>Why no new session is accepted at present, or null.</summary>
    public HandshakeRefusal? CurrentRefusal() =>
        peer.HoldOff.Reason is { } reason ? HandshakeRefusal.HeldOff(reason)
        : Volatile.Read(ref _linkUpsWaiting) >= context.Options.LinkEventsMax ? HandshakeRefusal.Busy
        : null;

    /// <summary>Begins a session after a complete handshake. It replaces the earlier one.</summary>
    public Session Attach(IRoute route, in Hello hello)
    {
        _current?.Close(CloseReasons.Replaced);
        Credit.Restart();
        var session = new Session(this, route, context);
        Interlocked.Increment(ref _linkUpsWaiting);
        Meter.Connections++;
        context.Log.LinkUp(PeerName, which, route.Remote, hello.Incarnation, hello.FeatureLevel);
        _current = session;
        context.Events.Post(this, new PeerEvent(
            PeerEventKind.LinkUp, peer.Id, which, default, new DataIdentity(hello.Identity), null, hello.Incarnation,
            hello.FeatureLevel));
        context.Events.Wake();
        return session;
    }

    /// <summary>Forgets a closed session.</summary>
    public void Detach() => _current = null;

    /// <summary>Called when the owner has taken an event of this lane.</summary>
    public void Taken(in PeerEvent taken)
    {
        if (taken.Kind == PeerEventKind.Frame)
        {
            Credit.Take(taken.Frame.Length);
            if (Credit.IsDue && _current is not null)
            {
                context.Loop.Signal();
            }
        }
        else if (taken.Kind == PeerEventKind.LinkUp)
        {
            Interlocked.Decrement(ref _linkUpsWaiting);
        }
    }

    /// <summary>Posts a LinkDown.</summary>
    public void PostDown(string reason)
    {
        context.Events.Post(
            this, new PeerEvent(PeerEventKind.LinkDown, peer.Id, which, default, DataIdentity.None, reason));
        context.Events.Wake();
    }
}
