using Synod.Paxos;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>An empty report ends a backup. So a trace must report each transaction, or else be broken.</summary>
public sealed class TraceTests
{
    private readonly List<(NodeId From, NodeId To, ReadOnlyMemory<byte> Packet)> _held = [];
    private TestCluster _cluster = new();

    [Fact]
    public void A_trace_does_not_take_answers_from_before_a_restart()
    {
        _cluster.StalledDisks.Add(2); // Its ballot mark is lost, so it uses the same rounds after the restart.
        var earlier = new TransactionTrace();
        End(Begin(earlier));
        Hold(static kind => kind == MessageKind.Traced);
        Begin(earlier);
        _cluster.Pass(milliseconds: 10);
        _cluster.Kill(2);
        _cluster.Restart(2);
        Lose(static _ => false);
        var trace = new TransactionTrace();
        End(Begin(trace));
        Lose(static _ => true);
        RunTransaction(3);
        var step = Begin(trace);
        _cluster.Pass(milliseconds: 10);
        Deliver();
        Lose(static _ => false);
        Assert.True(End(step).HasKeys);
    }

    [Fact]
    public void The_answer_of_a_removed_member_does_not_count_for_the_next_one()
    {
        _cluster = new TestCluster(4);
        var trace = BeginTraceDuringChange(2, 3, 4);
        Lose(static from => from != 1);
        RunTransaction(3);
        var step = Begin(trace);
        _cluster.Pass(milliseconds: 10);
        Deliver(); // Nodes 1 and 2 have answered. Their places now belong to nodes 2 and 3.
        Assert.True(End(step).HasKeys || trace.IsBroken);
    }

    [Fact]
    public void A_trace_continues_when_a_new_member_has_got_all_registers()
    {
        _cluster = new TestCluster(3, spares: 1);
        var trace = BeginTraceDuringChange(1, 2, 3, 4);
        RunTransaction(3);
        Lose(static _ => false);
        _cluster.CompleteChange();
        Assert.True(End(Begin(trace)).HasKeys);
        Assert.False(trace.IsBroken);
    }

    [Fact]
    public void A_step_that_fails_does_not_lose_the_keys_that_it_has_got()
    {
        _cluster = new TestCluster(3, spares: 1);
        var trace = BeginTraceDuringChange(1, 2, 3, 4);
        RunTransaction(4);
        _cluster.Network.Passes = static (from, to, packet) => to.Number != 2
            || (from.Number != 4 && (MessageKind)packet.Span[RegisterPacketHeader.Length] == MessageKind.Traced);
        _cluster.StalledDisks.Add(2);
        var step = Begin(trace);
        _cluster.Pass(milliseconds: 10);
        Deliver(); // Node 2 cannot record the end of the change, so its requests fail.
        Assert.Equal(RegisterFailure.NoQuorum, End(step).Failure);
        _cluster.StalledDisks.Clear();
        Assert.True(End(Begin(trace)).HasKeys || trace.IsBroken);
    }

    /// <summary>The others complete a change of members. Node 2 learns that only from the held packets.</summary>
    private TransactionTrace BeginTraceDuringChange(params int[] members)
    {
        Hold(static kind => kind is MessageKind.Surveyed or MessageKind.Page);
        _cluster.ChangeMembers(members);
        _cluster.Run(() => _cluster[3].Membership.IsComplete && _cluster[4].Membership.IsComplete);
        _held.Clear();
        _cluster.Run(() => _held.Exists(static held => held.From.Number == 3));
        var trace = new TransactionTrace();
        End(Begin(trace));
        Assert.False(trace.IsBroken || _cluster[2].Membership.IsComplete);
        return trace;
    }

    private Step Begin(TransactionTrace trace)
    {
        var step = new Step(trace);
        _cluster[2].Submit(step);
        return step;
    }

    private Step End(Step step)
    {
        _cluster.Run(() => step.HasEnded);
        return step;
    }

    private void RunTransaction(int node)
    {
        var transaction = new Transaction();
        _cluster[node].Submit(transaction);
        _cluster.Run(() => transaction.IsDone);
        _cluster.Pass(milliseconds: 50); // The intents and the commit record are removed after the answer.
    }

    /// <summary>Loses packets to node 2, by their sender.</summary>
    private void Lose(Func<uint, bool> isLost) =>
        _cluster.Network.Passes = (from, to, _) => to.Number != 2 || !isLost(from.Number);

    /// <summary>Holds packets to node 2 back, by the kind of their first message.</summary>
    private void Hold(Func<MessageKind, bool> isHeld) => _cluster.Network.Passes = (from, to, packet) =>
    {
        if (to.Number != 2 || !isHeld((MessageKind)packet.Span[RegisterPacketHeader.Length]))
        {
            return true;
        }
        _held.Add((from, to, packet));
        return false;
    };

    private void Deliver() => _held.ForEach(held => _cluster.Network.Forge(held.From, held.To, held.Packet.Span));

    private sealed class Step(TransactionTrace trace) : TraceRequest(trace, TraceStep.Report)
    {
        public bool HasEnded { get; private set; }

        public bool HasKeys { get; private set; }

        public RegisterFailure? Failure { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
            (HasEnded, HasKeys) = (true, keys.Count > 0);

        public override void Fail(RegisterFailure failure) => (HasEnded, Failure) = (true, failure);
    }

    private sealed class Transaction()
        : ChangesRequest(["a"u8.ToArray(), "b"u8.ToArray()], ["set x"u8.ToArray(), "set x"u8.ToArray()])
    {
        public bool IsDone { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted) => IsDone = true;

        public override void Fail(RegisterFailure failure) => Assert.Fail(failure.ToString());
    }
}
