using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Tests.Members;

public sealed class RelayTests
{
    private const int Missed = -1;

    private static readonly TimeSpan Long = 8 * RelayNetwork.ElectionTimeout;

    private RelayNetwork _network = new();
    private Receiver[] _receivers;

    public RelayTests() => _receivers = [.. Enumerable.Range(0, 3).Select(Attach)];

    [Fact]
    public void Every_member_gets_more_messages_than_fit_the_window_in_order()
    {
        var sent = Enumerable.Range(0, 3000).Select(number => Send(0, number)).ToList();
        _network.Run();
        Assert.All(sent, static call => Assert.Equal(3, ResultOf(call).Answers.Count));
        Assert.All(_receivers, static receiver => Assert.Equal(Enumerable.Range(0, 3000), receiver.Events));
    }

    [Fact]
    public void The_death_of_a_sender_is_no_miss_if_all_have_its_messages()
    {
        Send(0, 1);
        _network.Run();
        _network.Restart(0);
        _network.Run(20 * Long);
        _network.ConnectAll();
        Send(0, 2);
        _network.Run(Long);
        Assert.Equal([1, 2], _receivers[1].Events);
    }

    [Fact]
    public void A_lost_frame_is_reported_before_the_next_message()
    {
        _network.Loses = static (_, to) => to == 2;
        Send(0, 1);
        _network.Run();
        _network.Loses = static (_, _) => false;
        Send(0, 2);
        _network.Run();
        Assert.Equal([Missed, 2], _receivers[2].Events);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Members_forward_messages_around_a_cut_link(int count)
    {
        _network = new RelayNetwork(count);
        _network.Restart(2);
        _network.ConnectAll();
        var receiver = Attach(2);
        _network.SetLink(0, 2, isUp: false);
        _network.Run();

        Send(0, 1);
        _network.Run(Long);
        Send(0, 2);
        _network.Run(Long);
        _network.SetLink(0, 2, isUp: true);
        _network.Run();
        var direct = Send(0, 3);
        _network.Run(Long);

        Assert.Equal([1, 2, 3], receiver.Events);
        Assert.Equal(count, ResultOf(direct).Answers.Count);
    }

    [Fact]
    public void A_stalled_link_delivers_nothing_that_a_forwarded_message_has_overtaken()
    {
        _network.Loses = static (from, to) => (from, to) == (0, 2);
        _network.Run(Long);
        _ = _network[0].SendAsync(BitConverter.GetBytes(1), isTracked: false);
        Send(0, 2);
        _network.Run();

        _network.Lost.ForEach(frame => _network.Inject(0, 2, frame));
        _network.Run();

        Assert.Equal([2], _receivers[2].Events);
    }

    [Fact]
    public void A_witness_reports_the_message_of_a_dead_sender()
    {
        _network.SetLink(0, 2, isUp: false);
        var call = Send(0, 1);
        _network.Run();
        Assert.True(ResultOf(call).HasMajority);
        _network.Restart(0);
        _network.Run(20 * Long);
        Assert.Equal([Missed], _receivers[2].Events);
    }

    [Fact]
    public void A_member_assumes_a_miss_if_sender_and_witness_restart_in_turn()
    {
        _network.SetLink(0, 2, isUp: false);
        Send(0, 1);
        _network.Loses = static (from, to) => (from, to) == (1, 2);
        _network.Run();
        _network.Restart(0);
        _network.SetLink(0, 2, isUp: true);
        _network.Run();
        _network.Restart(1);
        _network.Run();
        Assert.True(_network[2].View.HasMajority);
        Assert.Equal([Missed], _receivers[2].Events);
    }

    [Fact]
    public void A_silent_member_delays_one_message_and_assumes_a_miss()
    {
        _network.Loses = static (from, to) => from == 2 || to == 2;
        var first = Send(0, 1);
        _network.Run();
        Assert.False(first.IsCompleted);
        _network.Run(RelayNetwork.ElectionTimeout);
        var second = Send(0, 2);
        _network.Run();
        Assert.True(ResultOf(first).HasMajority && ResultOf(second).HasMajority);
        var alone = Send(2, 3);
        _network.Run(Long);
        Assert.False(ResultOf(alone).HasMajority);
        Assert.Equal([3, Missed], _receivers[2].Events);
    }

    [Fact]
    public void A_malformed_packet_refuses_its_peer()
    {
        _network.Inject(1, 0, [9, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0]);
        _network.Run();
        Assert.StartsWith("malformed packet (relay)", Assert.Single(_network.Refusals), StringComparison.Ordinal);
    }

    /// <summary>A node with a majority stands for a subscriber that connects just before each message.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3)]
    [InlineData(5)]
    public void Under_random_faults_each_acknowledged_message_arrives_or_a_miss_follows(int count)
    {
        var checkedCount = 0;
        for (var seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            _network = new RelayNetwork(count);
            _receivers = [.. Enumerable.Range(0, count).Select(Attach)];
            var sent = new List<(int Number, Task<RelayResult> Call, List<(Receiver Receiver, int From)> Listeners)>();
            for (var step = 0; step < 40; step++)
            {
                var (node, other) = (random.Next(count), random.Next(count));
                var listeners = _receivers.Where((_, each) => _network[each].View.HasMajority)
                    .Select(static receiver => (receiver, receiver.Events.Count)).ToList();
                sent.Add((step, Send(random.Next(count), step), listeners));
                _network.Run();
                Disturb(random.Next(8), node, other);
                _network.Run(random.Next(3) * random.Next(3) * RelayNetwork.ElectionTimeout / 4);
            }
            _network.Run(Long);
            foreach (var (number, _, listeners) in sent.Where(static each => ResultOf(each.Call).HasMajority))
            {
                checkedCount += listeners.Count;
                Assert.True(
                    listeners.TrueForAll(
                        each => each.Receiver.Events.Skip(each.From).Any(seen => seen == number || seen == Missed)),
                    $"seed {seed}: message {number} was lost without notice");
            }
            Assert.All(
                _receivers, static receiver => Assert.Distinct(receiver.Events.Where(static seen => seen != Missed)));
        }
        Assert.True(checkedCount > 1000, $"only {checkedCount} deliveries were checked");
    }

    private static RelayResult ResultOf(Task<RelayResult> call) =>
        call.IsCompleted ? call.Result : throw new InvalidOperationException("the message has not ended");

    private void Disturb(int kind, int node, int other)
    {
        if (kind == 0)
        {
            _network.Restart(node);
            _receivers[node] = Attach(node);
        }
        else if (kind == 1)
        {
            _network.Loses = (from, to) => (from, to) == (node, other);
        }
        else
        {
            _network.SetLink(node, other, isUp: kind > 2);
        }
    }

    private Task<RelayResult> Send(int node, int number) =>
        _network[node].SendAsync(BitConverter.GetBytes(number), isTracked: true);

    private Receiver Attach(int node)
    {
        var receiver = new Receiver();
        _network[node].Attach(receiver, "");
        return receiver;
    }

    private sealed class Receiver : IRelayReceiver
    {
        public List<int> Events { get; } = [];

        public ReadOnlyMemory<byte> Receive(ReadOnlyMemory<byte> message)
        {
            Events.Add(BitConverter.ToInt32(message.Span));
            return default;
        }

        void IRelayReceiver.Missed() => Events.Add(Missed);
    }
}
