using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Deletion;
using Synod.Registers.Requests;
using Synod.Registers.Scans;
using Synod.Registers.Transactions;

namespace Synod.Registers.Tests.Core;

public sealed class AcceptorGuardTests
{
    private static readonly Ballot Ballot = new(5, new NodeId(2), 1);

    private readonly RegisterAcceptor _acceptor = new AcceptorBench().Acceptor;

    [Fact]
    public void A_second_value_under_one_ballot_is_not_confirmed()
    {
        Assert.True(TryAccept(Content("a")));

        Assert.False(TryAccept(Content("b")));
        Assert.True(TryAccept(Content("a")));
    }

    [Fact]
    public void A_time_to_live_counts_towards_the_memory_limit()
    {
        var (expiring, without) = (Content("a"), new AcceptorBench().Acceptor);
        expiring.SetTimeToLive(TimeSpan.FromSeconds(1), stamp: 1);
        without.TryStep("key"u8, KeyHash.Of("key"u8), new Accept(Ballot, Content("a").Write(), default), out _);

        Assert.True(TryAccept(expiring));

        Assert.InRange(_acceptor.Bytes - without.Bytes, 100, 1000);
    }

    [Fact]
    public void A_taken_removal_no_longer_counts_towards_the_memory_limit()
    {
        var (queue, due) = (new RemovalQueue(), new Instant(10));
        queue.Add(new EmptyRegister(new byte[1000], 1, 0), due);
        Assert.False(queue.TryTake(new Instant(9), out _));
        Assert.InRange(queue.Bytes, 1001, 1200);

        Assert.True(queue.TryTake(due, out _));

        Assert.Equal((0, Instant.Never), (queue.Bytes, queue.Next));
    }

    /// <summary>Its turn would do nothing, so a due one would keep the actor busy forever.</summary>
    [Fact]
    public void Transactions_ask_for_no_turn_while_the_node_does_not_serve()
    {
        var options = new RegisterOptions();
        var exchange = new TransactionExchange(
            options, _acceptor, new RequestInbox(options, static () => { }), new RegisterCounters());

        exchange.Found("key"u8, KeyHash.Of("key"u8));

        Assert.Equal(Instant.Never, exchange.Next);
    }

    [Theory]
    [InlineData(2, 100, "ka kb", false)]
    [InlineData(9, 2, "ka kb", false)]
    [InlineData(9, 100, "ka kb kc", true)]
    public void A_page_has_only_values_with_the_prefix_and_says_whether_a_limit_has_cut_it(
        int countMax, int bytesMax, string keys, bool isLast)
    {
        Array.ForEach(["j", "ka", "kb", "kc", "l"], key => TryAccept(Content("a"), key));
        _acceptor.Step("kaa"u8, new Prepare(Ballot), default);
        List<ScanEntry> entries = [];

        Assert.Equal(isLast, _acceptor.List("k"u8, [], countMax, bytesMax, entries));
        Assert.Equal(keys, string.Join(' ', entries.Select(static entry => new Value(entry.Key))));
    }

    [Fact]
    public void Many_promises_without_a_value_are_replaced_by_the_floor_before_their_time()
    {
        const int Keys = 4000;
        for (var i = 0; i < Keys; i++)
        {
            var key = Value.FromText($"{i}".PadRight(1500));
            _acceptor.Step(key.Span, new Prepare(Ballot), default);
            _acceptor.ForgetLater(key.Span);
        }
        var bytes = _acceptor.Bytes;

        _acceptor.ForgetPromises();

        Assert.InRange(_acceptor.Bytes, bytes / 2, bytes * 3 / 4);
        Assert.Equal(Ballot.Round, _acceptor.Floor);
    }

    private static RegisterContent Content(string text) => new() { Version = 5, Payload = Value.FromText(text).Bytes };

    private bool TryAccept(RegisterContent content, string key = "key")
    {
        var bytes = Value.FromText(key).Span;
        return _acceptor.TryStep(bytes, KeyHash.Of(bytes), new Accept(Ballot, content.Write(), default), out _);
    }
}
