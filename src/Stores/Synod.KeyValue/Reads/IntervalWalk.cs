using System.Numerics;
using Synod.Contracts.Index;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>
/// Enumerates the versions of an interval at a revision, in key order. The index must not change in the meantime.
/// </summary>
internal ref struct IntervalWalk
{
    private readonly KeySpace _space;
    private readonly long _revision;
    private readonly KeyPosition _end;
    private uint _leaf;
    private int _slot;

    /// <summary>Creates an enumerator before the first key.</summary>
    /// <param name="space">The key space.</param>
    /// <param name="interval">The keys to enumerate. It must be neither a single key nor empty.</param>
    /// <param name="revision">The revision to read at; <see cref="long.MaxValue"/> means now.</param>
    public IntervalWalk(KeySpace space, KeyInterval interval, long revision)
    {
        _space = space;
        _revision = revision;
        var start = space.Index.Seek(interval.Key);
        _leaf = start.Leaf;
        _slot = start.Slot;
        _end = interval.IsUnbounded ? default : space.Index.Seek(interval.RangeEnd);
    }

    /// <summary>The walk pauses when <see cref="VersionTable.Steps"/> reaches this number.</summary>
    public long StepsEnd { get; init; } = long.MaxValue;

    /// <summary>The first key that the walk has not visited; null unless it has paused.</summary>
    public byte[]? PausedAt { get; private set; }

    /// <summary>The next version, unless the walk ends or pauses.</summary>
    public bool Next(out uint number)
    {
        while (_leaf != 0)
        {
            ref var leaf = ref _space.Index.Leaf(_leaf);
            var last = _leaf == _end.Leaf ? _end.Slot : leaf.Count;
            if (_space.Versions.Steps++ > StepsEnd && _slot < last)
            {
                PausedAt = _space.Bytes[leaf.Keys[_slot]].ToArray();
                break;
            }
            if (_revision == long.MaxValue)
            {
                // The Live bits mark the existing keys, so deleted keys are skipped without a look at their versions.
                var rest = _slot < KeyIndex.Fanout ? leaf.Live >> _slot << _slot : 0;
                var slot = rest == 0 ? last : BitOperations.TrailingZeroCount(rest);
                if (slot < last)
                {
                    _slot = slot + 1;
                    number = leaf.Newest[slot];
                    return true;
                }
            }
            else
            {
                while (_slot < last)
                {
                    _space.Versions.Steps++;
                    number = _space.Versions.At(leaf.Newest[_slot++], _revision);
                    if (number != 0)
                    {
                        return true;
                    }
                }
            }
            if (_leaf == _end.Leaf)
            {
                break;
            }
            _leaf = leaf.Next;
            _slot = 0;
        }
        _leaf = 0;
        number = 0;
        return false;
    }
}
