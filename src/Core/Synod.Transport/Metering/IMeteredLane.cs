using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Transport.Metering;

/// <summary>A lane whose counters are published.</summary>
internal interface IMeteredLane
{
    NodeId PeerId { get; }

    PeerLane Which { get; }

    LaneMeter Meter { get; }

    bool IsConnected { get; }
}
