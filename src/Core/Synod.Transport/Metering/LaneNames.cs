using Synod.Contracts;

namespace Synod.Transport.Metering;

/// <summary>The names of the lanes in metrics.</summary>
internal static class LaneNames
{
    public static string Of(PeerLane lane) => lane switch
    {
        PeerLane.Control => "control",
        PeerLane.Data => "data",
        _ => "bulk",
    };
}
