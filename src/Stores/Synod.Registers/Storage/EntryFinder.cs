using Synod.Contracts.Index;
using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.Registers.Storage;

/// <summary>
/// Finds the entry of a key. One change asks for its register several times, and a transaction more than ten times.
/// So recent results are kept as hints. Each hint is compared with its entry, and therefore none needs to be removed.
/// </summary>
internal sealed class EntryFinder(KeyIndex index, StructTable<RegisterEntry> entries, ByteSlabs bytes)
{
    private const int HintsMax = 4096;

    private readonly (uint Hash, uint Number)[] _hints = new (uint, uint)[HintsMax];

    /// <summary>The number of the key's entry, or 0 if the table does not contain the key.</summary>
    public uint Find(ReadOnlySpan<byte> key)
    {
        var hash = Crc32C.Of(key);
        ref var hint = ref _hints[hash % HintsMax];
        if (hint.Hash != hash || !Holds(hint.Number, key))
        {
            var position = index.Locate(key);
            hint = (hash, position.Found ? index.Leaf(position.Leaf).Newest[position.Slot] : 0);
        }
        return hint.Number;
    }

    /// <summary>A free entry has no promise. Its key is empty, as that of a register can be.</summary>
    private bool Holds(uint number, ReadOnlySpan<byte> key) =>
        number != 0 && !entries[number].Promised.IsNone && bytes[entries[number].Key].SequenceEqual(key);
}
