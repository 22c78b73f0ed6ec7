using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Deletion;
using Synod.Registers.Storage;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Registers.Tests.Storage;

/// <summary>Intact records that this node must not start with.</summary>
public sealed class StateRecoveryTests
{
    private readonly StateRecovery _recovery = new(new DataIdentity(7), clockDriftMax: 0);

    [Theory]
    [InlineData(0, Ballot.RoundMax, null)]
    [InlineData(0, Ballot.RoundMax + 1, false)]
    [InlineData(1, 0, true)]
    public void A_carry_with_an_impossible_horizon_or_without_its_checkpoint_is_refused(
        ulong trimmedUpTo, ulong horizon, bool? isDamage)
    {
        var carry = new ByteWriter();
        new RegisterCarry(5, 4, trimmedUpTo, Horizons: new HorizonState(0, horizon)).Write(carry);

        var refusal = Record.Exception(() => _recovery.VisitCarry(carry.Span));

        Assert.Equal(isDamage, ((JournalRefusedException?)refusal)?.IsDamage);
    }

    [Fact]
    public void A_record_of_another_stream_or_format_is_refused()
    {
        var known = new ByteWriter();
        StateRecordCodec.WriteHorizons(known, new HorizonState(3, 2));

        _recovery.Visit(new JournalRecord(1, 0, RecordOutbox.Stream, 0, 1), known.Span);

        Assert.Equal((new HorizonState(3, 2), known.Length), (_recovery.Carry.Horizons, _recovery.BytesReplayed));
        Assert.Throws<JournalRefusedException>(
            () => _recovery.Visit(new JournalRecord(2, 0, RecordOutbox.Stream + 1, 0, 2), known.Span));
        Assert.Throws<JournalRefusedException>(
            () => _recovery.Visit(new JournalRecord(2, 0, RecordOutbox.Stream, 0, 2), [200]));
    }
}
