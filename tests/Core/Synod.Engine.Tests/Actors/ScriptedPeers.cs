using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>Links on which happens what a test says; what is sent is lost.</summary>
internal sealed class ScriptedPeers : IPeers
{
    public List<PeerEvent> Events { get; } = [];

    /// <summary>What taking an event throws, if it shall.</summary>
    public Exception? Broken { get; set; }

    /// <summary>Sees every frame that is sent.</summary>
    public Action<NodeId, byte[]>? OnSent { get; set; }

    /// <summary>Sees every frame too, with its lane.</summary>
    public Action<NodeId, PeerLane, byte[]>? OnSentOnLane { get; set; }

    public LinkDelay Delay { get; set; }

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => Delay;

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        OnSent?.Invoke(to, frame.ToArray());
        OnSentOnLane?.Invoke(to, lane, frame.ToArray());
        return true;
    }

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        if (Broken is not null)
        {
            throw Broken;
        }
        var at = Events.FindIndex(waiting => waiting.Lane <= upTo);
        e = at < 0 ? default : Events[at];
        if (at >= 0)
        {
            Events.RemoveAt(at);
        }
        return at >= 0;
    }

    /// <summary>Why peers were refused.</summary>
    public List<string> Refusals { get; } = [];

    public void Refuse(NodeId peer, string reason) => Refusals.Add(reason);

    /// <summary>Says that a lane of the second node went down.</summary>
    public void Post(PeerLane lane) => Events.Add(
        new PeerEvent(PeerEventKind.LinkDown, new NodeId(2), lane, default, DataIdentity.None, "a test says so"));
}
