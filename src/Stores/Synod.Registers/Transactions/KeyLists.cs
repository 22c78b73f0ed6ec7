using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Registers.Transactions;

/// <summary>
/// The keys that a transaction writes beside its primary. If they are too long for one commit record, each part is
/// staged in a register of its own, and the record names these registers.
/// </summary>
/// <param name="transaction">The transaction.</param>
/// <param name="parts">The encoded keys.</param>
internal sealed class KeyLists(Ballot transaction, List<Value> parts)
{
    /// <summary>The number of registers for the lists.</summary>
    public int Count => parts.Count > 1 ? parts.Count : 0;

    /// <summary>The keys of the commit record; null if none is needed.</summary>
    public Value? Record => parts switch
    {
        [] => default(Value?),
        [var keys] => keys,
        _ => TransactionCodec.EncodeLists(Enumerable.Range(0, Count).Select(KeyOf)),
    };

    /// <summary>If a client uses such a key too, it only waits for the transaction.</summary>
    private static ReadOnlySpan<byte> Prefix => [0xFF, 0xFF, 0xFF, (byte)'k', (byte)'e', (byte)'y', (byte)'s'];

    public ReadOnlyMemory<byte> KeyOf(int list)
    {
        var key = new ByteWriter(0);
        Prefix.CopyTo(key.Take(Prefix.Length));
        key.Ballot(transaction);
        key.U32((uint)list);
        return key.Memory;
    }

    public Value WriteOf(int list) =>
        TransactionCodec.Encode(new ChangeResult { Payload = parts[list].Bytes }, version: 0);
}
