using System.Text;
using Synod.Registers.Queues;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Registers.Tests.Cluster;

public sealed class ValueChangeTests
{
    private static readonly ValueChange Put = new(ValueOperation.Put);
    private static readonly ValueChange Take = new(ValueOperation.Lock) { TimeToLive = TimeSpan.FromMinutes(1) };

    private readonly TestCluster _cluster = new(function: ValueChanges.Instance);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_store_far_above_its_limit_deletes_and_has_a_limited_reserve_for_locks()
    {
        Assert.All(Enumerable.Range(0, 30), i => Assert.Null(Send($"value{i}", Put, bytes: 100_000).Failure));
        _cluster[1].BytesMax = 1000;
        Assert.Equal(RegisterFailure.NoMemory, Send("new", Put).Failure);

        Assert.Equal(ValueStatus.Done, Send("lock", Take).Status);
        var further = Enumerable.Range(0, 30).Select(i => Send($"lock{i}", Take, bytes: 100_000)).ToList();

        Assert.Equal(RegisterFailure.NoMemory, further[^1].Failure);
        Assert.Equal(ValueStatus.Done, Send("lock", Take with { Operation = ValueOperation.Extend }).Status);
        Assert.Equal(ValueStatus.Done, Send("lock", new(ValueOperation.Unlock)).Status);
        Assert.Equal(ValueStatus.Done, Send("value0", new(ValueOperation.Delete)).Status);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_store_that_was_full_at_a_smaller_size_has_the_reserve_again()
    {
        Send("first", Put, bytes: 2000);
        _cluster[1].BytesMax = 1000;
        Assert.Equal(RegisterFailure.NoMemory, Send("new", Put).Failure);
        _cluster[1].BytesMax = 1 << 30;
        Assert.All(Enumerable.Range(0, 30), i => Assert.Null(Send($"value{i}", Put, bytes: 100_000).Failure));

        _cluster[1].BytesMax = 1000;

        Assert.Equal(ValueStatus.Done, Send("lock", Take).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_update_keeps_the_expiry_and_a_put_ends_it(bool updates)
    {
        Send("key", Put with { TimeToLive = TimeSpan.FromSeconds(1) });
        Send("key", updates ? new(ValueOperation.Update) : Put);
        _cluster.Pass(1500);
        Assert.Equal(updates, _cluster.Read(1, "key") is null);
    }

    [Fact]
    public void A_refused_contender_writes_next()
    {
        var version = Send("key", Put).Version;
        Assert.Equal(ValueStatus.Conflict, Update(contender: 1, expected: 0).Status);
        var put = new Request("key"u8.ToArray(), Put.Encode(new byte[1]));
        _cluster[1].Submit(put);
        _cluster.Pass(100);
        Assert.Null(put.Answer);

        Assert.Equal(ValueStatus.Done, Update(contender: 1, version).Status);

        _cluster.Run(() => put.Answer is not null, stepsMax: 10);
    }

    [Fact]
    public void A_contender_that_stays_away_loses_its_place()
    {
        var version = Send("key", Put).Version;
        Assert.Equal(ValueStatus.Conflict, Update(contender: 1, expected: 0).Status);
        var began = _cluster.Now;

        Assert.Equal(ValueStatus.Done, Update(contender: 2, version).Status);

        Assert.InRange((_cluster.Now - began).TotalMilliseconds, 190, 300);
    }

    [Fact]
    public void A_failed_answer_has_no_version_and_keeps_its_bytes()
    {
        byte[] bytes = [5, 7, 0, 0, 0, 0, 0, 0, 0];
        var read = ValueAnswer.Read(bytes);
        Assert.Equal(RegisterFailure.NoMemory, read.Failure);
        Assert.Equal(0UL, read.Version);
        Assert.Equal(bytes, ValueAnswer.Of(RegisterFailure.NoMemory).Encode());
    }

    private ValueAnswer Update(ulong contender, ulong expected) => Send("key", new(ValueOperation.Update)
    {
        ExpectedVersion = expected,
        Contender = new Contender(contender, TimeSpan.FromMilliseconds(200)),
    });

    private ValueAnswer Send(string key, ValueChange change, int bytes = 1)
    {
        var request = new Request(Encoding.UTF8.GetBytes(key), change.Encode(new byte[bytes]));
        _cluster[1].Submit(request);
        _cluster.Run(() => request.Answer is not null);
        return request.Answer!.Value;
    }

    private sealed class Request(byte[] key, ReadOnlyMemory<byte> change) : ChangeRequest(key, change)
    {
        public ValueAnswer? Answer { get; private set; }

        public override void Done(ReadOnlyMemory<byte> outcome) => Answer = ValueAnswer.Read(outcome);

        public override void Fail(RegisterFailure failure) => Answer = ValueAnswer.Of(failure);
    }
}
