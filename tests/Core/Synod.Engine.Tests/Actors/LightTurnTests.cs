using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Tests;

/// <summary>Turns of the core on a thread that has other work.</summary>
public sealed class LightTurnTests
{
    private static readonly NodeId Peer = new(2);

    private readonly WholeNode _node = new();

    [Fact]
    public void Light_turns_alone_serve_a_single_write()
    {
        Begin();
        var put = WholeNode.PutOf(1);
        _node.Node.Submit(put);
        Assert.True(_node.Node.LightCoreTurn(_node.Now) > _node.Now);
        _node.Node.ApplyTurn(_node.Now);
        Assert.Equal(0, put.Ended.Count);
        _node.Node.JournalTurn(_node.Now);
        _node.Node.LightCoreTurn(_node.Now);
        _node.Node.ApplyTurn(_node.Now);
        Assert.Equal((1, null), (put.Ended.Count, put.Ended.Failure));
    }

    [Fact]
    public void After_a_large_turn_the_core_takes_its_input_itself_for_a_while()
    {
        Begin();
        for (var i = 0; i < 20; i++)
        {
            _node.Node.Submit(WholeNode.PutOf(1));
        }
        _node.Node.LightCoreTurn(_node.Now);
        _node.Node.Submit(WholeNode.PutOf(1));
        Assert.Equal(_node.Now, _node.Node.LightCoreTurn(_node.Now));
        Assert.Equal(1, _node.Node.Queues.Writes);

        Settle();
        _node.Node.Submit(WholeNode.PutOf(1));
        _node.Node.LightCoreTurn(_node.Now);
        Assert.Equal(0, _node.Node.Queues.Writes);
    }

    [Fact]
    public void A_light_turn_leaves_the_save_of_a_member_list_to_the_core()
    {
        Begin();
        var before = _node.Directory.Record;
        _node.Node.Membership.Offer(_node.Node.Membership.List! with { Number = 2 });
        Assert.Equal(_node.Now, _node.Node.LightCoreTurn(_node.Now));
        _node.Directory.Turn();
        Assert.Same(before, _node.Directory.Record);

        _node.Node.CoreTurn(_node.Now);
        Assert.Equal(2ul, MemberListCodec.Read(_node.Directory.Record!.MemberList)!.Number);
        Assert.True(_node.Node.LightCoreTurn(_node.Now) > _node.Now);
    }

    [Fact]
    public void A_light_turn_leaves_the_bootstrap_to_the_core()
    {
        var before = _node.Directory.Record;
        Assert.Equal(_node.Now, _node.Node.LightCoreTurn(_node.Now));
        _node.Directory.Turn();
        Assert.Same(before, _node.Directory.Record);
    }

    [Fact]
    public void A_write_wakes_the_apply_actor_only_when_it_is_chosen_and_ends_if_the_node_stops_before()
    {
        Begin();
        var put = WholeNode.PutOf(1);
        _node.Node.Submit(put);
        _node.Node.CoreTurn(_node.Now);
        Assert.Equal(0, _node.Node.Queues.ApplyBatches);
        _node.Node.Stop();
        _node.Turn();
        Assert.Equal((1, Failure.Stopped), (put.Ended.Count, put.Ended.Failure));
    }

    [Fact]
    public void A_registration_of_a_replaced_session_is_work_for_the_apply_actor()
    {
        var batch = new ApplyBatch();
        batch.Registrations.Add(new Registration(Session: 5, Sequence: 1, WholeNode.PutOf(1)));
        Assert.False(batch.HasWork(session: 5));
        Assert.True(batch.HasWork(session: 0));
    }

    [Fact]
    public void The_apply_actor_gets_a_change_of_members_only_after_the_new_list_is_shown()
    {
        Begin();
        var wasListBehind = false;
        _node.OnApplyWoken = () =>
        {
            _node.Node.ApplyTurn(_node.Now); // As a thread that is faster than the rest of the core's turn.
            wasListBehind |= _node.Node.Membership.List!.Number < _node.Node.State.Configuration!.Number;
        };
        _node.Node.Submit(new AddLearner());
        _node.RunUntil("the change is applied", () => _node.Node.State.Configuration!.Number == 2);
        Assert.Empty(_node.Observer.Faults);
        Assert.False(wasListBehind);
    }

    [Fact]
    public void The_leader_wakes_its_apply_actor_before_it_sends_Chosen()
    {
        var node = NodeWithPeer();
        node.RunUntil("the node campaigns", () =>
        {
            var now = node.Now.Nanoseconds;
            var heartbeat = new Heartbeat(
                now, now, 0, default, default, QuorumConnected: true, Electable: false, default);
            Post(node, MessageKind.Heartbeat, output => output.Heartbeats.Add(heartbeat));
            return !node.Node.Status.Ballot.IsNone;
        });
        var (ballot, first) = (node.Node.Status.Ballot, new Slot(1));
        Post(node, MessageKind.Promise, output => output.Promises.Add(new(ballot, first, first, true, default, [])));
        node.Turn();
        node.Turn();

        List<string> steps = [];
        node.OnApplyWoken = () => steps.Add("apply");
        node.Peers.OnSent = (_, _) => steps.Add("send");
        Post(node, MessageKind.Accepted, output => output.Accepteds.Add(new Accepted(ballot, first, first)));
        node.Node.CoreTurn(node.Now);
        Assert.Equal(["apply", "send"], steps);
    }

    [Fact]
    public void The_load_is_not_light_between_the_parts_of_a_catch_up()
    {
        var (node, first) = (NodeWithPeer(), new Slot(1));
        var (ballot, decree) = (new Ballot(3, Peer, 1), new Decree(DecreeKind.Command, new Value(new byte[100_000])));
        Receive(MessageKind.Accept, output => output.Accepts.Add(new Accept(ballot, first, decree, default)));
        Receive(MessageKind.Chosen, output => output.Chosens.Add(new Chosen(ballot, first)));
        Assert.True(IsLightAfter(TimeSpan.FromMilliseconds(20)));
        Receive(MessageKind.CatchUp, output => output.CatchUps.Add(new CatchUp(first, first)));
        Assert.False(IsLightAfter(TimeSpan.FromMilliseconds(500)));
        Assert.True(IsLightAfter(TimeSpan.FromMilliseconds(500)));

        void Receive(MessageKind kind, Action<ReplicaOutput> add)
        {
            Post(node, kind, add);
            node.Turn();
        }

        bool IsLightAfter(TimeSpan wait) => node.Node.LightCoreTurn(node.Now += wait) > node.Now;
    }

    private static WholeNode NodeWithPeer() =>
        new(options => options with { Members = [.. options.Members, new InitialMember(Peer, "n2", [])] });

    private static void Post(WholeNode node, MessageKind kind, Action<ReplicaOutput> add) => node.Peers.Events.Add(
        new PeerEvent(PeerEventKind.Frame, Peer, PeerLane.Data, BoundaryFrameTests.Packet(kind, add), default, null));

    private void Begin()
    {
        _node.Begin();
        Settle();
    }

    private void Settle()
    {
        for (var round = 0; round < 3; round++)
        {
            _node.Turn();
        }
    }

    private sealed class AddLearner() : MemberChangeRequest(new AddMember("http://there:2380", StaysLearner: true))
    {
        public override void Done(MemberList list) => Assert.Equal(2, list.Members.Count);

        public override void Refused(MemberRefusal refusal) => Assert.Fail($"{refusal}");

        public override void Fail(Failure failure) => Assert.Fail($"{failure}");
    }
}
