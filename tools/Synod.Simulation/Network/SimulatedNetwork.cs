using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Network;

/// <summary>
/// All links between all machines. A connection behaves as one over TCP does: handshake with identities, frames in
/// order, resets seen by both ends; and worse where <see cref="LinkConditions"/> say so.
/// </summary>
internal sealed partial class SimulatedNetwork
{

    private readonly Scheduler _scheduler;
    private readonly Chance _chance;
    private readonly Link[] _links;
    private readonly LinkConditions[,] _conditions;
    private readonly SimulatedPeers?[] _up;
    private readonly List<(int From, int To, Action Arrive)> _kept = [];
    private readonly Stack<FrameInFlight> _spare = new();

    public SimulatedNetwork(Scheduler scheduler, Chance chance, int machines)
    {
        _scheduler = scheduler;
        _chance = chance;
        Machines = machines;
        _up = new SimulatedPeers?[machines];
        _conditions = new LinkConditions[machines, machines];
        var links = new List<Link>();
        for (var low = 0; low < machines; low++)
        {
            for (var high = 0; high < machines; high++)
            {
                _conditions[low, high] = new LinkConditions();
                for (var lane = PeerLane.Control; low < high && lane <= PeerLane.Bulk; lane++)
                {
                    links.Add(new Link(low, high, lane));
                }
            }
        }
        _links = [.. links];
    }

    public int Machines { get; }

    public Instant Now => _scheduler.Now;

    /// <summary>Sees every frame that a process gives to the network, before anything can happen to it.</summary>
    public Action<int, int, PeerLane, ReadOnlyMemory<byte>>? OnSent { get; set; }

    /// <summary>A planted bug: what arrives instead of a frame. The frame itself, as a rule; null loses it.</summary>
    public Func<int, int, PeerLane, byte[], byte[]?>? Forge { get; set; }

    /// <summary>Sees each frame that is not lost. If it returns true, the network does not deliver the frame.</summary>
    public Func<int, int, PeerLane, byte[], bool>? Intercept { get; set; }

    /// <summary>How frames travel from one machine to another.</summary>
    public LinkConditions this[int from, int to] => _conditions[from, to];

    /// <summary>The most frames that wait for the end of a cut. Unlike with TCP, they arrive in any order.</summary>
    public int KeptMax { get; set; } = 100_000;

    /// <summary>The process that is on the network from a machine, or null.</summary>
    public SimulatedPeers? At(int machine) => _up[machine];

    /// <summary>All directions.</summary>
    public IEnumerable<(int From, int To, LinkConditions Conditions)> All()
    {
        for (var from = 0; from < Machines; from++)
        {
            for (var to = 0; to < Machines; to++)
            {
                if (from != to)
                {
                    yield return (from, to, _conditions[from, to]);
                }
            }
        }
    }

    /// <summary>What was cut is whole again, and what was kept arrives.</summary>
    public void Heal(int from, int to)
    {
        _conditions[from, to].Heal();
        for (var i = 0; i < _kept.Count; i++)
        {
            var kept = _kept[i];
            if (kept.From == from && kept.To == to)
            {
                _scheduler.After(TravelTime(_conditions[from, to]), kept.Arrive);
            }
        }
        _kept.RemoveAll(kept => kept.From == from && kept.To == to);
    }

    public void HealAll()
    {
        foreach (var (from, to, _) in All())
        {
            Heal(from, to);
        }
    }

    internal bool Send(SimulatedPeers from, int to, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        var link = Between(from.Machine, to, lane);
        var conditions = _conditions[from.Machine, to];
        if (link.EndAt(from.Machine) != from || conditions.Line.TryEnqueue(Now, lane, frame.Length) is not { } queued)
        {
            return false;
        }
        var bytes = frame.ToArray();
        _scheduler.Note(TraceKind.Sent, (ulong)((from.Machine << 4) | to), Crc32C.Of(bytes));
        OnSent?.Invoke(from.Machine, to, lane, bytes);
        if (_scheduler.IsRead)
        {
            _scheduler.Say($"n{from.Machine + 1} -> n{to + 1} {PacketText.Of(bytes)}");
        }
        var forged = Forge is null ? bytes : Forge(from.Machine, to, lane, bytes);
        if (forged is null || lane == conditions.LostLane || _chance.Happens(conditions.Loss)
            || (conditions.PassesOnlyVotes && !HasOnlyVotes(forged)))
        {
            return true;
        }
        if (Intercept?.Invoke(from.Machine, to, lane, forged) == true)
        {
            return true;
        }
        Travel(link, link.Connection, from.Machine, to, forged, inOrder: !conditions.Reorders, queued);
        if (_chance.Happens(conditions.Duplication))
        {
            Travel(link, link.Connection, from.Machine, to, forged, inOrder: false, queued);
        }
        return true;
    }

    /// <summary>Delivers a forged frame: for planted bugs.</summary>
    internal void Inject(int from, int to, PeerLane lane, byte[] frame)
    {
        var link = Between(from, to, lane);
        Travel(link, link.Connection, from, to, frame, inOrder: false, queued: TimeSpan.Zero);
    }

    /// <summary>Delivers a frame at once: for planted bugs, and for frames that were held back.</summary>
    internal void Conjure(int from, int to, PeerLane lane, byte[] frame) =>
        Between(from, to, lane).EndAt(to)?.Post(new PeerEvent(
            PeerEventKind.Frame, new NodeId((uint)from + 1), lane, frame, DataIdentity.None, null));

    private static bool HasOnlyVotes(byte[] frame)
    {
        var hasOther = false;
        PacketText.ForEach(frame, (kind, _) => hasOther |= kind is not (MessageKind.Accepted or MessageKind.Confirmed));
        return !hasOther;
    }

    private void Travel(Link link, ulong connection, int from, int to, byte[] frame, bool inOrder, TimeSpan queued)
    {
        var conditions = _conditions[from, to];
        if (conditions.Stops(link.Lane))
        {
            if (conditions.Keeps && _kept.Count < KeptMax)
            {
                _kept.Add((from, to, Arrival(link, connection, from, to, frame)));
            }
            return;
        }
        var when = _scheduler.Now + queued + TravelTime(conditions);
        if (inOrder)
        {
            var last = to == link.Low ? link.LastToLow : link.LastToHigh;
            when = when > last ? when : new Instant(last.Nanoseconds + 1);
            if (to == link.Low)
            {
                link.LastToLow = when;
            }
            else
            {
                link.LastToHigh = when;
            }
        }
        _scheduler.At(when, Arrival(link, connection, from, to, frame));
    }

    /// <summary>The event of a frame's arrival. It must happen at most once.</summary>
    private Action Arrival(Link link, ulong connection, int from, int to, byte[] frame) =>
        (_spare.TryPop(out var spare) ? spare : new FrameInFlight(this)).Carry(link, connection, from, to, frame);

    private void Deliver(Link link, ulong connection, int from, int to, byte[] frame)
    {
        var conditions = _conditions[from, to];
        if (conditions.Stops(link.Lane) && !conditions.DeliversSent)
        {
            if (conditions.Keeps && _kept.Count < KeptMax)
            {
                _kept.Add((from, to, Arrival(link, connection, from, to, frame)));
            }
            return;
        }
        var receiver = link.EndAt(to);
        if (receiver is null || (link.Connection != connection && !conditions.ArrivesLate))
        {
            return;
        }
        _scheduler.Note(TraceKind.Delivered, (ulong)((from << 4) | to), (ulong)frame.Length);
        receiver.Post(new PeerEvent(
            PeerEventKind.Frame, new NodeId((uint)from + 1), link.Lane, frame, DataIdentity.None, null));
    }

    private TimeSpan TravelTime(LinkConditions conditions) => _chance.Happens(conditions.Spikes)
        ? _chance.Between(conditions.DelayLeast, conditions.SpikeMost)
        : _chance.Between(conditions.DelayLeast, conditions.DelayMost);

    private IEnumerable<Link> LinksOf(int machine) => _links.Where(l => l.Low == machine || l.High == machine);

    private Link Between(int one, int other, PeerLane lane)
    {
        var (low, high) = one < other ? (one, other) : (other, one);
        // Lanes lie in the order in which the constructor made them.
        var before = low * (2 * Machines - low - 1) / 2;
        return _links[(before + high - low - 1) * 3 + (int)lane];
    }

    /// <summary>Replaces a closure for each frame. It is reused, because a quarter of events are arrivals.</summary>
    private sealed class FrameInFlight(SimulatedNetwork network)
    {
        private (Link Link, ulong Connection, int From, int To, byte[] Bytes) _frame;
        private Action? _arrive;

        public Action Carry(Link link, ulong connection, int from, int to, byte[] bytes)
        {
            _frame = (link, connection, from, to, bytes);
            return _arrive ??= Arrive;
        }

        private void Arrive()
        {
            network.Deliver(_frame.Link, _frame.Connection, _frame.From, _frame.To, _frame.Bytes);
            network._spare.Push(this);
        }
    }
}
