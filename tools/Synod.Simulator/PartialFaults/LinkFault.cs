using Synod.Contracts;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulator.PartialFaults;

/// <summary>A fault of some directions of the network. As with TCP, no frame arrives behind a lost one.</summary>
internal sealed class LinkFault(NodeWorld world, Combination fault, List<(int From, int To)> directions)
{
    private const long SoundBytesPerSecond = 125_000_000;
    private const int PacketBytesMax = 1400;

    /// <summary>The transport ends a connection whose bytes stay unconfirmed for this time.</summary>
    private static readonly TimeSpan UserTimeout = TimeSpan.FromSeconds(30);

    private readonly HashSet<(int From, int To, PeerLane Lane, ulong Connection)> _blocked = [];

    private PeerLane[] Lanes => fault.Lane is { } lane ? [lane] : Enum.GetValues<PeerLane>();

    public void Begin()
    {
        foreach (var (from, to) in directions)
        {
            var link = world.Network[from, to];
            link.IsCut = fault.Manner is Manner.Hangs or Manner.Fails;
            link.OnlyLane = fault.Lane;
            if (fault.Manner == Manner.Crawls)
            {
                link.Line.BytesPerSecond = fault.KibPerSecond << 10;
                link.Line.OnlyLane = fault.Lane;
            }
        }
        if (fault.Manner == Manner.Fails)
        {
            BreakConnections();
        }
        if (fault.Manner == Manner.LosesLargeFrames)
        {
            world.Network.Forge = PassShort;
        }
    }

    /// <summary>New connections begin, because the old ones have lost frames, or have planned late arrivals.</summary>
    public void End()
    {
        world.Network.Forge = null;
        foreach (var (_, _, link) in world.Network.All())
        {
            link.Heal();
            link.Line.BytesPerSecond = SoundBytesPerSecond;
        }
        BreakConnections();
    }

    private void BreakConnections()
    {
        foreach (var (from, to) in directions)
        {
            Array.ForEach(Lanes, lane => world.Network.Reset(from, to, lane));
        }
    }

    private byte[]? PassShort(int from, int to, PeerLane lane, byte[] frame)
    {
        var connection = world.Network.ConnectionOf(from, to, lane);
        if (_blocked.Contains((from, to, lane, connection)))
        {
            return null;
        }
        if (frame.Length <= PacketBytesMax || !directions.Contains((from, to)) || !Lanes.Contains(lane))
        {
            return frame;
        }
        _blocked.Add((from, to, lane, connection));
        world.Scheduler.After(UserTimeout, () =>
        {
            if (world.Network.ConnectionOf(from, to, lane) == connection)
            {
                world.Network.Reset(from, to, lane);
            }
        });
        return null;
    }
}
