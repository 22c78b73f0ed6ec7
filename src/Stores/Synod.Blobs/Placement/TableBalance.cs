using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>
/// Computes the table for a set of holders from the previous one. Each holder gets its <see cref="Quotas"/>, and few
/// copies move. It is a pure function.
/// </summary>
internal sealed class TableBalance
{
    private const int Empty = -1;

    private readonly int _partitions;
    private readonly int _copies;
    private readonly int _perZoneMax;

    /// <summary>The place of each slot's owner among the holders.</summary>
    private readonly int[] _slots;
    private readonly int[] _zoneOf;

    /// <summary>By place: the slots below the quota. It is negative for a holder with too many.</summary>
    private readonly int[] _lack;
    private ulong _draws;

    private TableBalance(IReadOnlyList<Holder> holders, int partitions)
    {
        var zones = Quotas.ZonesOf(holders);
        (_partitions, _copies) = (partitions, Math.Min(ChunkTable.CopiesMax, holders.Count));
        _perZoneMax = Quotas.CopiesPerZoneMax(_copies, zones.Count);
        (_slots, _zoneOf, _lack) = (new int[partitions * _copies], new int[holders.Count], new int[holders.Count]);
        Array.Fill(_slots, Empty);
        foreach (var (number, zone) in zones.Index())
        {
            Array.ForEach(zone, place => _zoneOf[place] = number);
        }
        _draws = holders.Aggregate(0UL, static (seed, holder) => SplitMix64.Mix(seed + holder.Id.Number));
    }

    /// <param name="previous">A table with as many partitions, or null.</param>
    /// <param name="holders">At least one.</param>
    /// <param name="partitions">The number of partitions.</param>
    public static ChunkTable Run(
        ChunkTable? previous, IReadOnlyList<Holder> holders, int partitions = ChunkTable.Partitions)
    {
        var table = new TableBalance(holders, partitions);
        if (previous is not null)
        {
            table.Keep(previous, holders.Index().ToDictionary(static each => each.Item.Id, static each => each.Index));
        }
        var held = Array.ConvertAll(table._lack, static lack => -lack);
        foreach (var (place, quota) in Quotas.Of(holders, partitions, table._copies, held).Index())
        {
            table._lack[place] += quota;
        }
        table.InRounds(table.FillOneSlot);
        table.InRounds(table.MoveOneSlot);
        while (table.TryMoveAlongChain())
        {
        }
        return new ChunkTable(table._copies, Array.ConvertAll(table._slots, place => holders[place].Id));
    }

    /// <summary>The table that a restore follows. The first layout starts from it, so that little moves.</summary>
    public static ChunkTable Equal(IEnumerable<NodeId> members) =>
        Run(null, [.. members.Select(static member => new Holder(member, 1))]);

    private void Keep(ChunkTable previous, Dictionary<NodeId, int> places)
    {
        for (var partition = 0; partition < _partitions; partition++)
        {
            var slot = partition * _copies;
            foreach (var owner in previous[partition])
            {
                if (slot < (partition + 1) * _copies && places.TryGetValue(owner, out var place) && Allows(slot, place))
                {
                    Give(slot++, place);
                }
            }
        }
    }

    /// <summary>
    /// Each round changes at most one slot of a partition, in a new order. So every holder shares partitions with many
    /// others, and all of them help to replace it.
    /// </summary>
    private void InRounds(Action<int> change)
    {
        for (var round = 0; round < _copies; round++)
        {
            foreach (var partition in Enumerable.Range(0, _partitions).OrderBy(_ => SplitMix64.Mix(++_draws)))
            {
                change(partition * _copies);
            }
        }
    }

    private void FillOneSlot(int first)
    {
        if (Array.IndexOf(_slots, Empty, first, _copies) is >= 0 and var slot)
        {
            Give(slot, TakerOf(slot));
        }
    }

    private void MoveOneSlot(int first)
    {
        foreach (var slot in Enumerable.Range(first, _copies).Where(slot => _lack[_slots[slot]] < 0)
            .OrderBy(slot => _lack[_slots[slot]]))
        {
            if (TakerOf(slot) is not Empty and var taker && _lack[taker] > 0)
            {
                Give(slot, taker);
                return;
            }
        }
    }

    /// <summary>
    /// A holder with too many slots may share all its partitions with those that lack one. Others then pass a slot on.
    /// The search finds the shortest such chain, whose steps cannot break each other's rules.
    /// </summary>
    private bool TryMoveAlongChain()
    {
        var steps = new (int Slot, int Taker)?[_lack.Length];
        var takers = Enumerable.Range(0, _lack.Length).Where(place => _lack[place] > 0).ToList();
        while (takers.Count > 0)
        {
            List<int> givers = [];
            for (var slot = 0; slot < _slots.Length; slot++)
            {
                var giver = _slots[slot];
                if (_lack[giver] > 0 || steps[giver] is not null
                    || takers.FindIndex(taker => Allows(slot, taker)) is not (>= 0 and var found))
                {
                    continue;
                }
                steps[giver] = (slot, takers[found]);
                givers.Add(giver);
                if (_lack[giver] < 0)
                {
                    for (; steps[giver] is var (given, taker); giver = taker)
                    {
                        Give(given, taker);
                    }
                    return true;
                }
            }
            takers = givers;
        }
        return false;
    }

    /// <summary>The holder that lacks most among those that may own a slot.</summary>
    private int TakerOf(int slot)
    {
        var best = Empty;
        for (var place = 0; place < _lack.Length; place++)
        {
            best = (best == Empty || _lack[place] > _lack[best]) && Allows(slot, place) ? place : best;
        }
        return best;
    }

    private bool Allows(int slot, int place)
    {
        var (first, inZone) = (slot - (slot % _copies), 0);
        for (var other = first; other < first + _copies; other++)
        {
            if (_slots[other] == place)
            {
                return false;
            }
            inZone += other != slot && _slots[other] != Empty && _zoneOf[_slots[other]] == _zoneOf[place] ? 1 : 0;
        }
        return inZone < _perZoneMax;
    }

    private void Give(int slot, int place)
    {
        if (_slots[slot] != Empty)
        {
            _lack[_slots[slot]]++;
        }
        _slots[slot] = place;
        _lack[place]--;
    }
}
