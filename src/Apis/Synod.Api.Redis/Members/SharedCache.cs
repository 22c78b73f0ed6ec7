using System.Text;
using Synod.Node.Limits;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Members;

/// <summary>
/// Scripts or cursors, which clients name by a hash of their bytes. A node sends a new entry to all members, and asks
/// them for an entry that it lacks. Entries leave in the order in which they were last added.
/// </summary>
internal sealed class SharedCache
{
    /// <summary>The memory of an entry beside its bytes. It also limits the number of entries.</summary>
    private const int EntryBytes = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<(string Name, byte[] Bytes)>> _entries =
        new(StringComparer.OrdinalIgnoreCase);

    private readonly LinkedList<(string Name, byte[] Bytes)> _order = new();
    private readonly MemberMessages _members;
    private readonly Func<ReadOnlySpan<byte>, string> _nameOf;
    private readonly (MemberMessage Keep, MemberMessage Find) _kinds;
    private readonly MemoryShare _share;
    private long _bytes;

    public SharedCache(
        MemberMessages members, (MemberMessage Keep, MemberMessage Find) kinds, Func<ReadOnlySpan<byte>, string> nameOf,
        MemoryShare share)
    {
        (_members, _kinds, _nameOf, _share) = (members, kinds, nameOf, share);
        members.Handle(kinds.Keep, fields =>
        {
            if (fields is [var entry])
            {
                AddHere(entry.Span);
            }
            return default;
        });
        members.Handle(kinds.Find, fields =>
            fields is [var name] && FindHere(Encoding.ASCII.GetString(name.Span)) is { } entry
                && entry.Length <= RelayLimits.MessageBytesMax ? entry : default);
    }

    /// <summary>Returns the name of the entry.</summary>
    public string AddHere(ReadOnlySpan<byte> entry)
    {
        var name = _nameOf(entry);
        lock (_gate)
        {
            if (_entries.TryGetValue(name, out var known))
            {
                _order.Remove(known);
                _order.AddLast(known);
                return name;
            }
            _bytes += EntryBytes + entry.Length;
            while (_bytes > _share.BytesMax && _order.First is { Value: var oldest })
            {
                _order.RemoveFirst();
                _entries.Remove(oldest.Name);
                _bytes -= EntryBytes + oldest.Bytes.Length;
            }
            _entries[name] = _order.AddLast((name, entry.ToArray()));
        }
        return name;
    }

    /// <summary>Returns the name of the entry. A member that misses the message can ask for the entry later.</summary>
    public async ValueTask<string> AddAsync(ReadOnlyMemory<byte> entry)
    {
        await _members.SendAsync(_kinds.Keep, entry).ConfigureAwait(false);
        return AddHere(entry.Span);
    }

    /// <summary>Like <see cref="AddAsync"/>, but it does not wait until the other members have the entry.</summary>
    public string Add(ReadOnlyMemory<byte> entry)
    {
        _ = _members.SendAsync(_kinds.Keep, entry);
        return AddHere(entry.Span);
    }

    /// <summary>Returns null if no member that answers has the entry.</summary>
    public async ValueTask<byte[]?> FindAsync(string name)
    {
        if (FindHere(name) is { } known)
        {
            return known;
        }
        var result = await _members.SendAsync(_kinds.Find, Encoding.ASCII.GetBytes(name)).ConfigureAwait(false);
        foreach (var answer in result.Answers)
        {
            if (!answer.IsEmpty && _nameOf(answer.Span).Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                AddHere(answer.Span);
                return answer.ToArray();
            }
        }
        return null;
    }

    public void ClearHere()
    {
        lock (_gate)
        {
            _entries.Clear();
            _order.Clear();
            _bytes = 0;
        }
    }

    private byte[]? FindHere(string name)
    {
        lock (_gate)
        {
            return _entries.GetValueOrDefault(name)?.Value.Bytes;
        }
    }
}
