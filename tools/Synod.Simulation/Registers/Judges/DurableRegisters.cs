using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Expiry;
using Synod.Registers.Storage;
using Synod.Storage.Format;

namespace Synod.Simulation.Registers.Judges;

/// <summary>What the journal of one acceptor has made durable, including what was later trimmed.</summary>
internal sealed class DurableRegisters
{
    private readonly HashSet<Ballot> _accepted = [];
    private readonly ExpiryClock _unusedExpiries = new(0);
    private RegisterCarry _carry;

    /// <summary>The highest mark, horizons and configuration.</summary>
    public RegisterCarry Carry => _carry;

    /// <summary>A ballot belongs to one register, so the key is not needed.</summary>
    public bool HasAccepted(Ballot ballot) => _accepted.Contains(ballot);

    public void Take(RecordHeader header, ReadOnlyMemory<byte> payload)
    {
        if (header.Kind == RecordKind.Host)
        {
            Check.That(StateRecordCodec.TryApply(payload, table: null, _unusedExpiries, ref _carry));
            TakeAcceptances(payload);
        }
        else if (RegisterCarry.TryRead(payload, out var carry))
        {
            _carry = _carry with
            {
                Mark = Math.Max(_carry.Mark, carry.Mark),
                Membership = _carry.Membership.Max(carry.Membership),
                Horizons = _carry.Horizons.Max(carry.Horizons),
            };
        }
    }

    /// <summary>A table would show only the last of several acceptances of a key in one record.</summary>
    private void TakeAcceptances(ReadOnlyMemory<byte> record)
    {
        var reader = new ByteReader(record);
        while (!reader.IsAtEnd)
        {
            switch (reader.U8())
            {
                case StateRecordCodec.State or StateRecordCodec.StateInTransaction:
                    reader.Bytes();
                    reader.Ballot();
                    if (reader.Ballot() is { IsNone: false } accepted)
                    {
                        _accepted.Add(accepted);
                        reader.Bytes();
                    }
                    break;
                case StateRecordCodec.PatchedState:
                    reader.Bytes();
                    reader.Ballot();
                    _accepted.Add(reader.Ballot());
                    reader.Ballot();
                    reader.Bytes();
                    break;
                case StateRecordCodec.Removed:
                    reader.Bytes();
                    break;
                case var kind:
                    for (var i = 0; i < NumbersOf(kind); i++)
                    {
                        reader.U64();
                    }
                    break;
            }
        }
        Check.That(!reader.IsBad);
    }

    private static int NumbersOf(byte kind) => kind switch
    {
        StateRecordCodec.Membership => 3,
        StateRecordCodec.Horizons => 2,
        _ => 1,
    };
}
