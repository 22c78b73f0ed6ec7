using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper;

/// <summary>
/// Counts the zxids. Each write takes one, and so does each slot without a command. A restore skips slots, so the
/// zxids then continue above those of the lost writes.
/// </summary>
internal sealed class Zxids
{
    /// <summary>A running cluster does not have this many slots in a row without a command.</summary>
    private const long GapMin = 1 << 16;

    private const int GapsMax = 16;

    /// <summary>
    /// Skipped ranges. A small jump of a restore looks like a change of leader, so the shortest range gives way first.
    /// </summary>
    private readonly List<(long First, long Last)> _gaps = [];
    private ulong _slot;

    public long Last { get; private set; }

    public ulong Sum => _gaps.Aggregate(
        SplitMix64.Mix((ulong)Last) + _slot,
        static (sum, gap) => SplitMix64.Mix(SplitMix64.Mix(sum + (ulong)gap.First) + (ulong)gap.Last));

    public static Zxids After(long last) => new() { Last = last };

    public static Zxids Read(ref JuteReader reader)
    {
        var read = new Zxids { Last = reader.Long(), _slot = (ulong)reader.Long() };
        var gaps = reader.Count();
        reader.Require(gaps <= GapsMax);
        for (; gaps > 0 && !reader.IsBad; gaps--)
        {
            read._gaps.Add((reader.Long(), reader.Long()));
        }
        return read;
    }

    public long Next() => ++Last;

    /// <summary>The last zxid if no command comes up to this slot.</summary>
    public long At(Slot slot) => Last + (long)(slot.Number - _slot);

    /// <summary>Called before the command of a slot.</summary>
    /// <returns>Whether it is the first one after a restore or a recovery.</returns>
    public bool Enter(Slot slot)
    {
        var skipped = (long)(slot.Number - _slot - 1);
        Skip(skipped);
        _slot = slot.Number;
        return skipped >= GapMin;
    }

    public void Skip(long count) => Skip(count, after: Last);

    /// <summary>Also counts the last zxids as lost, because the lost members may have used them otherwise.</summary>
    public void Skip(long count, long after)
    {
        if (Last + count > after + 1)
        {
            _gaps.Add((after + 1, Last + count));
        }
        if (_gaps.Count > GapsMax)
        {
            _gaps.Remove(_gaps.MinBy(static gap => Math.Min(gap.Last - gap.First, GapMin)));
        }
        Last += count;
    }

    /// <summary>Whether a client that has seen this zxid knows of writes that the tree has lost.</summary>
    /// <remarks>Replies show the end of a range until the next write.</remarks>
    public bool IsLost(long zxid) => zxid > Last || _gaps.Exists(gap => gap.First <= zxid && zxid < gap.Last);

    public void Write(ByteWriter into)
    {
        into.Long(Last);
        into.Long((long)_slot);
        into.Int(_gaps.Count);
        foreach (var (first, last) in _gaps)
        {
            into.Long(first);
            into.Long(last);
        }
    }
}
