using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Storage;

namespace Synod.Registers.Deletion;

/// <summary>
/// The horizons of this node and its peers. They replace the tombstones that were removed without an absent voter. An
/// acceptor with a horizon counts as having accepted a tombstone in that round, in every register that it lacks.
/// </summary>
/// <remarks>See docs/decisions/0065. The object outlasts changes of members.</remarks>
internal sealed class Horizons(RecordOutbox records)
{
    private readonly SortedDictionary<(NodeId Node, uint Incarnation), ulong> _peers = [];
    private ulong _own = records.Horizons.Own;
    private ulong _wanted;
    private ulong _durableAfter;

    /// <summary>What this node tells its peers. Its own horizon is durable.</summary>
    public HorizonState State => records.Horizons with { Own = _own };

    /// <summary>The highest horizon that this node has heard of.</summary>
    public ulong Highest { get; private set; } = records.Horizons.OfAbsent;

    /// <summary>
    /// How often a horizon has risen. After a rise, the others can have removed a tombstone without asking this node.
    /// </summary>
    public long Rises { get; private set; }

    /// <summary>The horizon that the next pass of catching up establishes; 0 for none.</summary>
    public ulong Wanted => _wanted > records.Horizons.Own ? _wanted : 0;

    public void Want(ulong round) => _wanted = Math.Max(_wanted, round);

    public void Abandon() => _wanted = 0;

    /// <summary>Whether a value is dead, if an acceptor with this horizon lacks its register.</summary>
    public bool IsDead(Ballot accepted, ulong horizon) => HorizonRule.IsDead(accepted, Math.Max(horizon, State.Common));

    /// <summary>The horizon that a peer has told; 0 if it has none.</summary>
    public ulong Of(NodeId peer, uint incarnation) => _peers.GetValueOrDefault((peer, incarnation));

    /// <summary>Takes the beginning of a peer's packet.</summary>
    public void Take(NodeId peer, uint incarnation, in HorizonState state)
    {
        if (state.Own > Of(peer, incarnation))
        {
            _peers[(peer, incarnation)] = state.Own;
            Rise(state.Own);
        }
        RaiseCommon(state.Common);
    }

    public void RaiseCommon(ulong round)
    {
        if (round > State.Common)
        {
            records.AddHorizons(new HorizonState(0, round));
            Rise(round);
        }
    }

    /// <summary>
    /// A pass has ended. Its registers must be durable already, because the journal's carry can overtake records.
    /// </summary>
    public void RaiseOwn(ulong round)
    {
        if (round > records.Horizons.Own)
        {
            _durableAfter = records.AddHorizons(new HorizonState(round, 0));
        }
    }

    /// <summary>Returns true once when a raised horizon has become durable. Only then may peers rely on it.</summary>
    public bool TryTakeRaised()
    {
        if (_own == records.Horizons.Own || _durableAfter > records.PersistedUpTo)
        {
            return false;
        }
        Rise(_own = records.Horizons.Own);
        return true;
    }

    /// <summary>Discards the horizons of former members.</summary>
    public void KeepOnly(Configuration configuration)
    {
        var former = _peers.Keys.Where(key => configuration.IncarnationOf(key.Node) != key.Incarnation).ToList();
        former.ForEach(key => _peers.Remove(key));
    }

    private void Rise(ulong round) => (Highest, Rises) = (Math.Max(Highest, round), Rises + 1);
}
