using Synod.Paxos;
using StoredRegister = Synod.Registers.Storage.RegisterView;

namespace Synod.Registers.Core;

/// <summary>
/// Keeps the last copies of long values. The table overwrites its memory, so rounds and reads need a copy. A new one
/// for each short command would make gigabytes of garbage.
/// </summary>
internal sealed class RecentValues
{
    private const int EntriesMax = 4;
    private const int UnkeptBytesMax = 4096;

    private readonly List<(byte[] Key, Ballot Accepted, Value Value)> _entries = [];

    /// <summary>The value of a register, in memory that never changes.</summary>
    public Value CopyOf(in StoredRegister register)
    {
        if (register.Value.Length > UnkeptBytesMax && PlaceOf(register.Key) is { } place
            && _entries[place].Accepted == register.Accepted)
        {
            return _entries[place].Value;
        }
        var copy = new Value(register.Value.ToArray());
        Add(register.Key, register.Accepted, copy);
        return copy;
    }

    /// <summary>Offers the value of a ballot. Its memory must never change.</summary>
    public void Add(ReadOnlySpan<byte> key, Ballot accepted, in Value value)
    {
        if (value.Length <= UnkeptBytesMax)
        {
            return;
        }
        if (PlaceOf(key) is { } place)
        {
            _entries[place] = (_entries[place].Key, accepted, value);
            return;
        }
        if (_entries.Count == EntriesMax)
        {
            _entries.RemoveAt(0);
        }
        _entries.Add((key.ToArray(), accepted, value));
    }

    private int? PlaceOf(ReadOnlySpan<byte> key)
    {
        for (var place = 0; place < _entries.Count; place++)
        {
            if (key.SequenceEqual(_entries[place].Key))
            {
                return place;
            }
        }
        return null;
    }
}
