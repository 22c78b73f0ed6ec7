using Synod.Paxos;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>Judges that the bytes on each link stay within a bound of what clients write and members lack.</summary>
internal sealed class TrafficJudge(NodeWorld world, LongValues values)
{
    /// <summary>Heartbeats, reports and the short requests of the clients.</summary>
    private const int OtherBytesPerSecond = 30_000;

    /// <summary>A value can pass one link when it is forwarded, reported in a promise, and accepted.</summary>
    private const int CopiesPerWriteMax = 3;
    private const int CopiesPerRefillMax = 2;

    private (Instant At, long Written, long[] Sent) _began;

    /// <summary>The starts of members since <see cref="Begin"/>. Each may fetch all data.</summary>
    public int Starts { get; set; }

    public void Begin() => (Starts, _began) =
        (0, (world.Scheduler.Now, values.Bytes, [.. world.Network.All().Select(static l => l.Conditions.Line.Bytes)]));

    public void Judge()
    {
        // One value may have been on its way at the beginning.
        var bytesMax = (CopiesPerWriteMax * (values.Bytes - _began.Written + LongValues.ValueBytesMax))
            + (CopiesPerRefillMax * Starts * values.LiveBytes)
            + (long)(OtherBytesPerSecond * (world.Scheduler.Now - _began.At).TotalSeconds);
        foreach (var ((from, to, link), before) in world.Network.All().Zip(_began.Sent))
        {
            if (link.Line.Bytes - before is var sent && sent > bytesMax)
            {
                world.Verdicts.Add(
                    "traffic", $"m{from + 1} has sent {sent} bytes to m{to + 1}, and needed at most {bytesMax}");
            }
        }
    }
}
