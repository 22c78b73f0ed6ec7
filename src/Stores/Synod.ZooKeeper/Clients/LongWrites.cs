using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper.Clients;

/// <summary>The limits of a member that refuses long writes. Each equals about 100 ms. See decision 0076.</summary>
internal static class LongWrites
{
    /// <summary>The ephemeral nodes of a session, by <see cref="NodeTable.WeightOf"/>.</summary>
    public const int EphemeralsMax = 30_000;

    public const int PartsMax = 10_000;

    /// <summary>The events of one write for the connections of one member.</summary>
    public const int EventsMax = 100_000;

    private const string Source = "the limit of --refuse-long-writes";

    /// <summary>Counts what a request would do if all its parts succeeded.</summary>
    /// <param name="request">A write.</param>
    /// <param name="watches">The watches of this member; null if the events need no count.</param>
    public static (int Parts, int Ephemerals, long Events) SizeOf(in Request request, WatchTable? watches)
    {
        var reader = new JuteReader(request.Body);
        var (op, parts, ephemerals, events) = (request.Op, 0, 0, 0L);
        while (request.Op == OpCode.Multi ? Frames.TryReadPart(ref reader, out op) : parts == 0)
        {
            var write = Write.Read(op, ref reader, copiesData: false);
            parts++;
            ephemerals += write.Mode is CreateMode.Ephemeral or CreateMode.EphemeralSequential
                ? NodeTable.WeightOf(write.Path) : 0;
            events += op is OpCode.Check or OpCode.SetAcl
                ? 0 : watches?.CountLasting(write.Path, changesParent: op != OpCode.SetData) ?? 0;
        }
        return (parts, ephemerals, events);
    }

    /// <summary>Why a request is refused, or null.</summary>
    /// <param name="size">See <see cref="SizeOf"/>.</param>
    /// <param name="ephemerals">Those that its session has before it.</param>
    public static string? ProblemOf((int Parts, int Ephemerals, long Events) size, int ephemerals) => size switch
    {
        { Parts: > PartsMax } => $"its multi has more than {PartsMax} parts, {Source}. Split it",
        { Parts: > 1, Events: > EventsMax } => $"its multi has more than {EventsMax} events, {Source}. Split it",
        { Ephemerals: > 0 } when ephemerals + size.Ephemerals > EphemeralsMax =>
            $"its session would have more than {EphemeralsMax} ephemeral nodes, {Source}. Use several sessions",
        _ => null,
    };
}
