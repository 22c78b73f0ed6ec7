using Synod.Paxos;
using StoredRegister = Synod.Registers.Storage.RegisterView;

namespace Synod.Registers.Core;

/// <summary>
/// Keeps the last copies of long values. The table overwrites its memory, so rounds and reads need a copy. A new one
/// for each short command would make gigabytes of garbage.
/// </summary>
internal sealed class RecentValues
{
    private const int EntriesMax = 64;
    private const int BytesMax = 8 << 20;
    private const int UnkeptBytesMax = 4096;

    /// <summary>In the order of their last use.</summary>
    private readonly List<(byte[] Key, Ballot Accepted, Value Value)> _entries = [];
    private int _bytes;

    /// <summary>The value of a register, in memory that never changes.</summary>
    public Value CopyOf(in StoredRegister register)
    {
        var value = register.Value.Length > UnkeptBytesMax && PlaceOf(register.Key) is { } place
            && _entries[place].Accepted == register.Accepted
            ? _entries[place].Value
            : new Value(register.Value.ToArray());
        Add(register.Key, register.Accepted, value);
        return value;
    }

    /// <summary>Offers the value of a ballot. Its memory must never change.</summary>
    public void Add(ReadOnlySpan<byte> key, Ballot accepted, in Value value)
    {
        if (value.Length <= UnkeptBytesMax)
        {
            return;
        }
        _entries.Add((PlaceOf(key) is { } place ? RemoveAt(place) : key.ToArray(), accepted, value));
        _bytes += value.Length;
        while (_entries.Count > EntriesMax || _bytes > BytesMax)
        {
            RemoveAt(0);
        }
    }

    /// <summary>Returns the key of the entry.</summary>
    private byte[] RemoveAt(int place)
    {
        var (key, _, value) = _entries[place];
        _entries.RemoveAt(place);
        _bytes -= value.Length;
        return key;
    }

    private int? PlaceOf(ReadOnlySpan<byte> key)
    {
        for (var place = _entries.Count - 1; place >= 0; place--)
        {
            if (key.SequenceEqual(_entries[place].Key))
            {
                return place;
            }
        }
        return null;
    }
}
