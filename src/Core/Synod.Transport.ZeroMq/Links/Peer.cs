using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>Another member with its three lanes.</summary>
internal sealed class Peer
{
    private readonly Lane[] _lanes;

    public Peer(NodeId id, string address, LinkContext context)
    {
        (Id, Address) = (id, address);
        var options = context.Options;
        HoldOff = new HoldOff(options.Clock, options.RefuseHoldOff);
        DialFailureLines = new LogRateLimiter(options.Clock, options.RepeatedLineInterval);
        _lanes = [.. Enum.GetValues<PeerLane>().Select(which => new Lane(this, which, context))];
    }

    public NodeId Id { get; }

    /// <summary>The endpoint as ZeroMQ writes it, such as <c>tcp://10.0.0.1:2380</c>.</summary>
    public string Address { get; }

    public HoldOff HoldOff { get; }

    /// <summary>Finds out whether a refusal has been logged already.</summary>
    public RefusalMemory Refusals { get; } = new();

    /// <summary>One limiter for all lanes, because they usually fail for the same reason.</summary>
    public LogRateLimiter DialFailureLines { get; }

    /// <summary>How often this node has connected one of the lanes.</summary>
    public long TimesReached { get; set; }

    public Lane[] Lanes => _lanes;

    public Lane LaneOf(PeerLane which) => _lanes[(int)which];

    /// <summary>Refuses the peer on all lanes and starts a hold-off.</summary>
    public void Refuse(string reason)
    {
        HoldOff.Start(reason);
        foreach (var lane in _lanes)
        {
            lane.Current?.Refuse(reason);
        }
    }
}
