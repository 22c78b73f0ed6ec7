using Synod.Contracts.Index;
using Synod.Contracts.Memory;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Copies;

namespace Synod.Registers.Storage;

/// <summary>
/// The states of all registers in one acceptor, in the order of the bytes of their keys. Keys and values lie in large
/// arrays, so that the garbage collector has no object per register. States that are read are copies.
/// </summary>
internal sealed class RegisterTable
{
    private const int EntryChunkLog = 12;

    private readonly ByteSlabs _bytes = new();
    private readonly ByteWriter _patched = new(0);
    private readonly StructTable<RegisterEntry> _entries = new(EntryChunkLog);

    /// <summary>For each key the number of its entry.</summary>
    private readonly KeyIndex _index;
    private readonly EntryFinder _finder;

    /// <summary>The first free entry, or 0. A free entry holds the number of the next one.</summary>
    private uint _free;

    /// <summary>Creates an empty table.</summary>
    public RegisterTable()
    {
        _index = new KeyIndex(_bytes);
        _finder = new EntryFinder(_index, _entries, _bytes);
        Digests = new DigestTree(_entries, _bytes);
    }

    /// <summary>The number of registers.</summary>
    public int Count => (int)_index.Keys;

    /// <summary>
    /// The memory that the registers use, in bytes. The free memory of removed registers is not included.
    /// </summary>
    public long Bytes => _bytes.UsedBytes + _index.UsedBytes + (_index.Keys * RegisterEntry.Bytes) + Digests.Bytes;

    /// <summary>The digests of the keys and their accepted ballots.</summary>
    internal DigestTree Digests { get; }

    /// <summary>Learns of each change of a value; null during the recovery.</summary>
    internal RegisterIndex? Index { get; set; }

    /// <summary>The highest round that was ever promised in a register of this table.</summary>
    internal ulong HighestRound { get; private set; }

    /// <summary>The bytes of all results of <see cref="TryResolve"/>.</summary>
    internal long ResolvedBytes { get; private set; }

    /// <summary>The state of a register; the default value if the table does not contain it.</summary>
    public RegisterState Find(ReadOnlySpan<byte> key)
    {
        var number = _finder.Find(key);
        return number == 0 ? default : StateOf(_entries[number]);
    }

    /// <summary>Replaces the state of a register, or adds the register.</summary>
    /// <param name="key">The key, at most 8 MiB - 1 byte long.</param>
    /// <param name="state">The state. It contains a promise; its value is copied.</param>
    public void Set(ReadOnlySpan<byte> key, in RegisterState state) =>
        Set(key, state.Promised, state.AcceptedBallot, state.AcceptedValue.GetValueOrDefault().Span);

    /// <summary>Removes a register.</summary>
    /// <returns>Whether the table contained it.</returns>
    public bool Remove(ReadOnlySpan<byte> key)
    {
        var position = _index.Locate(key);
        if (!position.Found)
        {
            return false;
        }
        ref var leaf = ref _index.Leaf(position.Leaf);
        var (number, keyBytes) = (leaf.Newest[position.Slot], leaf.Keys[position.Slot]);
        var before = _entries[number].Accepted;
        Index?.Replace(key, _bytes[_entries[number].Value], after: []);
        _entries[number].Accepted = Ballot.None;
        Digests.Update(number, key, before);
        _index.SetNewest(position, number, live: false);
        _index.Remove(position);
        _bytes.Free(keyBytes);
        _bytes.Free(_entries[number].Value);
        _entries[number] = new RegisterEntry { Value = new SlabRef(_free) };
        _free = number;
        return true;
    }

    /// <summary>Finds the next register in the order of keys.</summary>
    /// <param name="after">The key at which the search begins.</param>
    /// <param name="inclusive">Whether a register with exactly this key counts.</param>
    /// <param name="key">A copy of the key found.</param>
    /// <param name="state">The state of the register found.</param>
    /// <returns>False if there is no further register.</returns>
    public bool TryNext(
        ReadOnlySpan<byte> after, bool inclusive, out ReadOnlyMemory<byte> key, out RegisterState state)
    {
        var position = Seek(after, inclusive);
        if (position.Leaf == 0)
        {
            (key, state) = (default, default);
            return false;
        }
        (key, state) = (_index.KeyAt(position).ToArray(), StateOf(EntryAt(position)));
        return true;
    }

    /// <summary>Views the register with this key without a copy. A change invalidates the view.</summary>
    /// <returns>False if the table does not contain it; the view is empty then.</returns>
    internal bool TryView(ReadOnlySpan<byte> key, out RegisterView register)
    {
        var number = _finder.Find(key);
        register = number == 0 ? default : ViewOf(_entries[number]);
        return number != 0;
    }

    /// <summary>The value of a register without a copy, or null. A change invalidates it.</summary>
    internal Value? PeekValue(ReadOnlySpan<byte> key)
    {
        var number = _finder.Find(key);
        return number == 0 || _entries[number].Accepted.IsNone
            ? null : new Value(_bytes.MemoryOf(_entries[number].Value));
    }

    /// <summary>Computes the bytes that a patch makes of its base. They are valid until the next call.</summary>
    /// <returns>False if the patch is malformed.</returns>
    internal bool TryResolve(in RegisterView register, in Patch patch, out ReadOnlyMemory<byte> value)
    {
        value = default;
        if (patch.LengthFrom(register.Value.Length) is not { } length)
        {
            return false;
        }
        _patched.Clear();
        patch.Apply(register.Value, _patched.Take(length));
        ResolvedBytes += length;
        value = _patched.Memory;
        return true;
    }

    /// <summary>Raises the promise of a register, or adds the register without a value.</summary>
    internal void SetPromise(ReadOnlySpan<byte> key, Ballot promised)
    {
        var number = _finder.Find(key);
        if (number != 0)
        {
            _entries[number].Promised = promised;
            HighestRound = Math.Max(HighestRound, promised.Round);
        }
        else
        {
            Set(key, promised, Ballot.None, default);
        }
    }

    /// <summary>The position of the next register. Its leaf is 0 if there is none. A change invalidates it.</summary>
    internal KeyPosition Seek(ReadOnlySpan<byte> after, bool inclusive)
    {
        var position = _index.Locate(after);
        return AtEntry(position.Found && !inclusive ? position with { Slot = position.Slot + 1 } : position);
    }

    /// <summary>The position after <paramref name="position"/>.</summary>
    internal KeyPosition Next(KeyPosition position) => AtEntry(position with { Slot = position.Slot + 1 });

    /// <summary>Views a register without a copy. A change invalidates the view.</summary>
    internal RegisterView View(KeyPosition position) => ViewOf(EntryAt(position));

    /// <summary>Replaces the state of a register, or adds the register.</summary>
    /// <param name="key">The key.</param>
    /// <param name="promised">The promise.</param>
    /// <param name="accepted">The ballot of the value, or <see cref="Ballot.None"/> if there is no value.</param>
    /// <param name="value">The value; empty if there is none.</param>
    internal void Set(ReadOnlySpan<byte> key, Ballot promised, Ballot accepted, ReadOnlySpan<byte> value)
    {
        Check.That(!promised.IsNone && promised >= accepted && (!accepted.IsNone || value.IsEmpty));
        HighestRound = Math.Max(HighestRound, promised.Round);
        var number = _finder.Find(key);
        Index?.Replace(key, number == 0 ? [] : _bytes[_entries[number].Value], value);
        if (number == 0)
        {
            var added = AddEntry(key, promised, accepted, value);
            _index.Insert(_index.LocateNearby(key), _entries[added].Key, added);
            Digests.Update(added, key, Ballot.None);
            return;
        }
        ref var entry = ref _entries[number];
        var before = entry.Accepted;
        (entry.Promised, entry.Accepted) = (promised, accepted);
        Digests.Update(number, key, before);
        // Often only the promise is new, so an equal value is not stored again.
        if (!_bytes[entry.Value].SequenceEqual(value))
        {
            entry.Value = _bytes.Replace(entry.Value, value);
        }
    }

    private uint AddEntry(ReadOnlySpan<byte> key, Ballot promised, Ballot accepted, ReadOnlySpan<byte> value)
    {
        var number = _free;
        if (number == 0)
        {
            number = _entries.Add();
        }
        else
        {
            _free = (uint)_entries[number].Value.Bits;
        }
        _entries[number] = new RegisterEntry
        {
            Key = _bytes.Store(key),
            Promised = promised,
            Accepted = accepted,
            Value = _bytes.Store(value),
        };
        return number;
    }

    private ref RegisterEntry EntryAt(KeyPosition position) =>
        ref _entries[_index.Leaf(position.Leaf).Newest[position.Slot]];

    private RegisterView ViewOf(scoped in RegisterEntry entry) =>
        new(_bytes[entry.Key], entry.Promised, entry.Accepted, _bytes[entry.Value]);

    private RegisterState StateOf(in RegisterEntry entry) => new(
        entry.Promised, entry.Accepted, entry.Accepted.IsNone ? null : new Value(_bytes[entry.Value].ToArray()));

    /// <summary>A position past the end of its leaf becomes the beginning of the next leaf.</summary>
    private KeyPosition AtEntry(KeyPosition position)
    {
        ref var leaf = ref _index.Leaf(position.Leaf);
        return position.Slot < leaf.Count ? position : new KeyPosition(leaf.Next, 0, false);
    }
}
