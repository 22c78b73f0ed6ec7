using System.Text;
using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>Deletions and short puts through a member without a vote, whose voter dies.</summary>
[Trait("Category", "Slow")]
public sealed class RelayedWriteTests
{
    private static readonly ObjectKey Key = PlacedNodes.Bucket.KeyOf("k");

    private readonly PlacedNodes _cluster = new(4);
    private Write? _lost;

    private PlacedNodes.Member Voter => _cluster.Members[0];

    private PlacedNodes.Member Learner => _cluster.Members[3];

    [Theory]
    [InlineData("old", null, 0, false)]
    [InlineData("old", null, 0, true)]
    [InlineData("old", "new", 0, false)]
    [InlineData("old", "new", 0, true)]
    [InlineData(null, "new", 0, false)]
    [InlineData(null, "new", 0, true)]
    [InlineData(null, "new", 1, false)]
    [InlineData(null, "new", 1, true)]
    [Checklist("23")]
    public void A_lost_write_succeeds_and_cannot_happen_again(
        string? before, string? after, int writesBefore, bool hasHappened)
    {
        Set(Voter, before);
        Lose(writesBefore, hasHappened);
        Set(Learner, after);
        Assert.Equal(after, Get());
        Set(Voter, before);
        Voter.Submit(_lost!);
        Assert.Equal(before, Get());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Checklist("25")]
    public void A_lost_deletion_is_unknown_and_not_repeated_after_the_put_of_another_client(bool hasHappened)
    {
        Set(Voter, "old");
        Lose(0, hasHappened, rival: RecordOf("rival"));
        Assert.Equal(BlobFailure.Unknown, Assert.Throws<BlobException>(() => Set(Learner, null)).Failure);
        Assert.Equal("rival", Get());
    }

    [Fact]
    [Checklist("25")]
    public void A_conditional_deletion_does_not_take_the_result_of_an_equal_one_for_its_own()
    {
        Set(Voter, "old");
        Lose(0, hasHappened: true);
        Delete();
        Assert.Null(Get());
        Set(Voter, "old");
        Lose(0, hasHappened: false, rival: ObjectRecord.Empty);
        Assert.Equal(BlobFailure.Unknown, Assert.Throws<BlobException>(Delete).Failure);

        void Delete() =>
            _cluster.Run(Learner, node => node.Catalog.UpdateAsync(Key, _ => node.MakeUnique(ObjectRecord.Empty)));
    }

    [Fact]
    public void A_result_from_before_the_relay_was_needed_does_not_count_as_unique()
    {
        Set(Voter, "old");
        Lose(0, hasHappened: false, rival: ObjectRecord.Empty);
        var error = Assert.Throws<BlobException>(() => _cluster.Run(Learner, node =>
        {
            var placing = _cluster.Roll;
            _cluster.Roll = placing with { Copies = ContentCopies.Unset };
            return node.Catalog.UpdateAsync(Key, _ =>
            {
                var result = node.MakeUnique(ObjectRecord.Empty);
                _cluster.Roll = placing;
                return result;
            });
        }));
        Assert.Equal(BlobFailure.Unknown, error.Failure);
    }

    [Fact]
    [Checklist("25")]
    public void A_refusal_of_the_repetition_does_not_say_that_nothing_was_written()
    {
        Set(Voter, "old");
        var writes = 0;
        _cluster.Members.ForEach(voter => voter.Before = request => request is not ChangeRequest ? null
            : writes++ == 0 ? RegisterFailure.Unknown : RegisterFailure.TooManyRequests);
        Assert.Equal(BlobFailure.Unknown, Assert.Throws<BlobException>(() => Set(Learner, null)).Failure);
    }

    /// <summary>All further updates of the key on that member wait meanwhile, also those of the ledger.</summary>
    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 7)]
    public void A_write_whose_packet_is_dropped_is_repeated_soon(int drops, int simulatedSecondsMax)
    {
        Set(Voter, "old");
        _cluster.Members.ForEach(voter => voter.DropsChange = () => drops-- > 0);
        var began = Learner.Node.Actor.Now;

        Set(Learner, "new");

        Assert.InRange((Learner.Node.Actor.Now - began).TotalSeconds, 2, simulatedSecondsMax);
        Assert.Equal("new", Get());
    }

    private static ObjectRecord RecordOf(string? tag) => tag is null
        ? ObjectRecord.Empty
        : ObjectRecord.Empty.With(new ObjectVersion(ObjectVersion.NullId, PlacedNodes.Bucket.Created) { ETag = tag });

    private void Set(PlacedNodes.Member through, string? tag) =>
        _cluster.Run(through, node => node.Catalog.UpdateAsync(Key, _ => RecordOf(tag)));

    private string? Get()
    {
        string? tag = null;
        _cluster.Run(Voter, async node => tag = (await node.Catalog.ReadAsync(Key)).Current?.ETag);
        return tag;
    }

    /// <summary>A voter does not answer a write. Then another client may write.</summary>
    private void Lose(int writesBefore, bool hasHappened, ObjectRecord? rival = null) =>
        _cluster.Members.ForEach(voter => voter.Before = request =>
        {
            if (request is not ChangeRequest change || writesBefore-- != 0)
            {
                return null;
            }
            _lost = new Write(change.Change);
            if (hasHappened)
            {
                voter.Submit(_lost);
            }
            if (rival is not null)
            {
                voter.Submit(new Write(CompareAndSet.Encode(CompareAndSet.AnyVersion, RecordCodec.Write(rival).Span)));
            }
            return RegisterFailure.Unknown;
        });

    private sealed class Write(ReadOnlyMemory<byte> change)
        : ChangeRequest(Encoding.UTF8.GetBytes(RegisterKeys.OfObject(RelayedWriteTests.Key)), change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome)
        {
        }

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }
}
