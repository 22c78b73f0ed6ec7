using System.Buffers.Binary;
using Synod.Paxos;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Storage.Durable;

/// <summary>
/// Keeps the same kind of state as <see cref="AlternatingStore"/>, but in the journal. Each save is one record, which
/// is batched and synced with the other records of the node. The carry contains the latest state.
/// </summary>
/// <remarks>
/// The journal must contain this stream only, or the owner must forward only the records of this stream.
/// </remarks>
/// <param name="group">The group of the node.</param>
/// <param name="stream">The stream of the group.</param>
/// <param name="configuration">The number of the configuration.</param>
internal sealed class JournaledState(uint group, byte stream, ulong configuration) : IRecordVisitor
{
    private const int NumberBytes = sizeof(ulong);

    private byte[] _carry = [];
    private ulong _number;

    /// <summary>The latest recovered or saved state, durable or not; null before the first save.</summary>
    public ReadOnlyMemory<byte>? State
    {
        get
        {
            // A conditional expression would convert null to an empty memory, which is a valid state.
            if (_number == 0)
            {
                return null;
            }
            return _carry.AsMemory(NumberBytes);
        }
    }

    /// <summary>Adds the state to a batch. It is durable when the journal reports this number as persisted.</summary>
    /// <param name="batch">The batch. The journal's limits for records and carries also apply to the state.</param>
    /// <param name="number">The number of the record, one more than the previous one.</param>
    /// <param name="state">The state; it is copied.</param>
    public void Save(JournalBatch batch, ulong number, ReadOnlySpan<byte> state)
    {
        Check.That(number > _number);
        Take(number, state);
        batch.Add(number, group, stream, configuration, 0, state);
        batch.SetCarry(_carry);
    }

    /// <inheritdoc/>
    public void VisitCarry(ReadOnlySpan<byte> carry)
    {
        if (carry.Length == 0)
        {
            return;
        }
        if (carry.Length < NumberBytes)
        {
            throw new JournalRefusedException(null, "The journal's carry is undamaged, but it is not a saved state.");
        }
        Take(BinaryPrimitives.ReadUInt64LittleEndian(carry), carry[NumberBytes..]);
    }

    /// <inheritdoc/>
    public void Visit(in JournalRecord record, ReadOnlySpan<byte> payload)
    {
        if (record.Group != group || record.Stream != stream)
        {
            throw new JournalRefusedException(
                null, $"Record {record.Number} of the journal belongs to another stream than the saved state.");
        }
        // Recovery also visits records that are older than the carry.
        if (record.Number > _number)
        {
            Take(record.Number, payload);
        }
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> BuildCarry() => _carry;

    private void Take(ulong number, ReadOnlySpan<byte> state)
    {
        _carry = new byte[NumberBytes + state.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(_carry, number);
        state.CopyTo(_carry.AsSpan(NumberBytes));
        _number = number;
    }
}
