using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>
/// Delivers some frames again, up to seconds later. A copy outlasts connections, and the processes at both ends.
/// </summary>
internal sealed class LateFrames(NodeWorld world, Chance chance)
{
    private const int CopiedOneIn = 30;

    /// <summary>The copies that have reached another connection than the one on which they were sent.</summary>
    public int OnLaterConnections { get; private set; }

    public void Begin() => world.Network.Intercept = (from, to, lane, frame) =>
    {
        // The packets of the flow control belong to one connection, and the transport keeps them in it.
        if (PacketStart.KindOf(frame) != PacketKind.Flow && chance.OneIn(CopiedOneIn))
        {
            DeliverLater(from, to, lane, [.. frame]);
        }
        return false;
    };

    private void DeliverLater(int from, int to, PeerLane lane, byte[] frame)
    {
        var ends = EndsOf(from, to);
        var connection = world.Network.ConnectionOf(from, to, lane);
        var delay = TimeSpan.FromMilliseconds(chance.Between(1, chance.Pick([100, 2000, 10_000])));
        world.Scheduler.After(delay, () =>
        {
            // The handshake ties a frame to two data directories, so it never passes between other ones.
            if (EndsOf(from, to) == ends && world.Network.IsOpen(from, to, lane))
            {
                OnLaterConnections += world.Network.ConnectionOf(from, to, lane) == connection ? 0 : 1;
                world.Network.Conjure(from, to, lane, frame);
            }
        });
    }

    private (DataIdentity?, DataIdentity?) EndsOf(int from, int to) =>
        (world.Network.At(from)?.Identity, world.Network.At(to)?.Identity);
}
