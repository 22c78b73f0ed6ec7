using Synod.Paxos.Commit;
using Synod.Paxos.Essential;
using Synod.Paxos.Fast;
using Cas = Synod.Paxos.Registers;
using Log = Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Codec;

/// <summary>One item of each kind. Its fields differ from each other, so that a swap shows.</summary>
internal static class CodecExamples
{
    private static readonly NodeId Node = new(7);
    private static readonly Ballot Low = new(3, new NodeId(2), 1);
    private static readonly Ballot High = new(300, new NodeId(5), 4);
    private static readonly FastBallot FastLow = new(3, new NodeId(2), 1);
    private static readonly FastBallot FastHigh = new(300, new NodeId(5), 4);
    private static readonly Value Text = Value.FromText("hi");
    private static readonly Value Empty = Value.FromText("");
    private static readonly Slot First = new(8);
    private static readonly Slot Last = new(Slot.NumberMax);
    private static readonly Log.Decree Command = new(Log.DecreeKind.Command, Text);
    private static readonly InstanceId Instance = new(new TransactionId(Node, 9), new NodeId(6));

    public static object[] LogMessages { get; } =
    [
        new Log.Prepare(High, First),
        new Log.Promise(
            High, First, Last, true, new Slot(2),
            [new(First, Low, Command, false), new(Last, High, Log.Decree.NoOp, true)]),
        new Log.Nack(Low, High),
        new Log.Accept(High, Last, Command, First),
        new Log.Accepted(High, First, Last),
        new Log.Chosen(High, Last),
        new Log.Heartbeat(long.MaxValue, -1, 5, High, Low, true, false, First),
        new Log.CatchUp(First, Last),
        new Log.Learn(First, Command, true),
        new Log.Confirm(High, 9),
        new Log.Confirmed(High, 9),
        new Log.ReadIndex(9, High, Node),
        new Log.ReadIndexed(9, First, Node),
        new Log.Forward(Text),
        new Log.TransferLeadership(High),
    ];

    public static object[] All { get; } =
    [
        new Prepare(High),
        new Promise(Node, High, Low, Empty),
        new Promise(Node, High, Ballot.None, null),
        new Accept(High, Text),
        new Accepted(Node, High, Text),
        new AcceptorState(High, Low, Text),
        new BallotMark(High),
        new Paxos.Practical.Nack(Node, Low, High),
        new Paxos.Practical.MemberState(new BallotMark(Low), new AcceptorState(High, Low, Text)),
        new Paxos.Functional.Heartbeat(High),
        new Paxos.External.Proclamation(High),
        .. LogMessages,
        new Log.StateRecord(Log.StateRecordKind.Accepted, High, First, Command),
        new Log.StateRecord(Log.StateRecordKind.Learned, Ballot.None, First, Command),
        new Log.StateRecord(Log.StateRecordKind.Promised, High, default, default),
        (new Log.Sender(Node, 2, 3), (object)new Log.Forward(Text)),
        new Cas.Prepare(High),
        new Cas.Accept(Low, Text, High),
        new Cas.ConditionalAccept(new Cas.Accept(High, Text, Ballot.None), Low),
        new Cas.Reply(Cas.ReplyKind.Promise, Node, High, Ballot.None, Low, Text),
        new Cas.Report(Node, Low, Text),
        new Cas.Settle(High),
        new Cas.Settled(Node, High, 9),
        new Cas.Collect(High, 9),
        new Cas.RegisterState(High, Low, Text),
        new Cas.RegisterFloor(9),
        new Transactions.Intent(High, Text, Empty),
        new Transactions.CommitRecord(High, Text),
        new Transactions.TransactionStep(Transactions.StepKind.Commit, High, Text, Empty),
        new InInstance<Prepare>(Instance, new(High)),
        new InInstance<Promise>(Instance, new(Node, High, Low, Text)),
        new InInstance<Accept>(Instance, new(High, Text)),
        new InInstance<Accepted>(Instance, new(Node, High, Text)),
        new Finished(Instance.Transaction, Outcome.Aborted),
        new VoteRecord(Vote.Prepared),
        new InstanceRecord(Instance, new AcceptorState(High, Low, Text)),
        new FastPrepare(FastHigh),
        new FastPromise(Node, FastHigh, FastLow, Text),
        new FastAccept(FastLow, null),
        new FastProposal(Text),
        new FastVote(Node, FastHigh, Text),
        new FastAcceptorState(FastHigh, FastLow, Text),
    ];
}
