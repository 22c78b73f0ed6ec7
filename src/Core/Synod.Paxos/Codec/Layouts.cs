using Synod.Paxos.Commit;
using Synod.Paxos.Drivers;
using Synod.Paxos.Essential;
using Synod.Paxos.Fast;
using static Synod.Paxos.Codec.Layout;

namespace Synod.Paxos.Codec;

/// <summary>All kinds of frames. They are on users' disks, so a number and its fields never change.</summary>
internal static class Layouts
{
    private static readonly Layout[] SingleDecree =
    [
        For<Prepare>(1, Pass),
        For<Promise>(2, Pass),
        For<Accept>(3, Pass),
        For<Accepted>(4, Pass),
        For<AcceptorState>(5, Pass),
        For<BallotMark>(6, (f, m) => new(f.Of(m.Ballot))),
        For<Practical.Nack>(7, (f, m) => new(f.Of(m.From), f.Of(m.Ballot), f.Of(m.Promised))),
        For<Practical.MemberState>(8, (f, m) => new(new BallotMark(f.Of(m.Mark.Ballot)), Pass(f, m.Acceptor))),
        For<Functional.Heartbeat>(9, (f, m) => new(f.Of(m.Ballot))),
        For<External.Proclamation>(10, (f, m) => new(f.Of(m.Ballot))),
    ];

    private static readonly Layout[] LogMessages =
    [
        For<Multi.Prepare>(20, (f, m) => new(f.Of(m.Ballot), f.Of(m.From))),
        For<Multi.Promise>(21, (f, m) => new(
            f.Of(m.Ballot), f.Of(m.From), f.Of(m.Through), f.Of(m.Last), f.Of(m.ChosenUpTo),
            f.List(m.Entries, e => new(f.Of(e.Slot), f.Of(e.Ballot), f.Of(e.Decree), f.Of(e.Chosen))))),
        For<Multi.Nack>(22, (f, m) => new(f.Of(m.Asked), f.Of(m.Promised))),
        For<Multi.Accept>(23, (f, m) => new(f.Of(m.Ballot), f.Of(m.Slot), f.Of(m.Decree), f.Of(m.ChosenUpTo))),
        For<Multi.Accepted>(24, (f, m) => new(f.Of(m.Ballot), f.Of(m.First), f.Of(m.Last))),
        For<Multi.Chosen>(25, (f, m) => new(f.Of(m.Ballot), f.Of(m.UpTo))),
        For<Multi.Heartbeat>(26, (f, m) => new(
            f.Of(m.SentAt), f.Of(m.Echo), f.Of(m.EchoDelay), f.Of(m.Promised), f.Of(m.Leader),
            f.Of(m.QuorumConnected), f.Of(m.Electable), f.Of(m.ChosenUpTo))),
        For<Multi.CatchUp>(27, (f, m) => new(f.Of(m.First), f.Of(m.Last))),
        For<Multi.Learn>(28, (f, m) => new(f.Of(m.Slot), f.Of(m.Decree), f.Of(m.EndsAnswer))),
        For<Multi.Confirm>(29, (f, m) => new(f.Of(m.Ballot), f.Of(m.Round))),
        For<Multi.Confirmed>(30, (f, m) => new(f.Of(m.Ballot), f.Of(m.Round))),
        For<Multi.ReadIndex>(31, (f, m) => new(f.Of(m.Request), f.Of(m.Ballot), f.Of(m.Asker))),
        For<Multi.ReadIndexed>(32, (f, m) => new(f.Of(m.Request), f.Of(m.Index), f.Of(m.Asker))),
        For<Multi.Forward>(33, (f, m) => new(f.Of(m.Command))),
        For<Multi.TransferLeadership>(34, (f, m) => new(f.Of(m.Ballot))),
    ];

    private static readonly Layout[] Log =
    [
        .. LogMessages,
        For<Multi.StateRecord>(40, Pass),
        For<(Multi.Sender From, object Message)>(41, (f, m) => (
            new Multi.Sender(f.Of(m.From.Node), f.Of(m.From.Incarnation), f.Of(m.From.Configuration)),
            f.OneOf(LogMessages, m.Message))),
    ];

    private static readonly Layout[] RegisterMessages =
    [
        For<Registers.Prepare>(50, (f, m) => new(f.Of(m.Ballot))),
        For<Registers.Accept>(51, Pass),
        For<Registers.Reply>(53, (f, m) => new(
            f.Named(m.Kind), f.Of(m.From), f.Of(m.Ballot), f.Of(m.Promised), f.Of(m.AcceptedBallot),
            f.Of(m.AcceptedValue))),
    ];

    private static readonly Layout[] CasPaxos =
    [
        .. RegisterMessages,
        For<Registers.ConditionalAccept>(52, (f, m) => new(Pass(f, m.Accept), f.Of(m.Basis))),
        For<Registers.Report>(54, (f, m) => new(f.Of(m.From), f.Of(m.AcceptedBallot), f.Of(m.AcceptedValue))),
        For<Registers.Settle>(55, (f, m) => new(f.Of(m.Tombstone))),
        For<Registers.Settled>(56, (f, m) => new(f.Of(m.From), f.Of(m.Tombstone), f.Of(m.Floor))),
        For<Registers.Collect>(57, (f, m) => new(f.Of(m.Tombstone), f.Of(m.Floor))),
        For<Registers.RegisterState>(58, Pass),
        For<Registers.RegisterFloor>(59, (f, m) => new(f.Of(m.Round))),
        For<Transactions.Intent>(60, (f, m) => new(f.Of(m.Transaction), f.Of(m.Primary), f.Of(m.Write))),
        For<Transactions.CommitRecord>(61, (f, m) => new(f.Of(m.Transaction), f.Of(m.Keys))),
        For<Transactions.TransactionStep>(62, (f, m) => new(
            f.Named(m.Kind), f.Of(m.Transaction), f.Of(m.Primary), f.Of(m.Data))),
    ];

    private static readonly Layout[] PaxosCommit =
    [
        For<InInstance<Prepare>>(70, (f, m) => new(f.Of(m.Instance), Pass(f, m.Message))),
        For<InInstance<Promise>>(71, (f, m) => new(f.Of(m.Instance), Pass(f, m.Message))),
        For<InInstance<Accept>>(72, (f, m) => new(f.Of(m.Instance), Pass(f, m.Message))),
        For<InInstance<Accepted>>(73, (f, m) => new(f.Of(m.Instance), Pass(f, m.Message))),
        For<Finished>(74, (f, m) => new(f.Of(m.Transaction), f.Optional(m.Outcome, f.Named))),
        For<VoteRecord>(75, (f, m) => new(f.Optional(m.Vote, f.Named))),
        For<InstanceRecord>(76, (f, m) => new(f.Of(m.Instance), Pass(f, m.State))),
    ];

    private static readonly Layout[] FastPaxos =
    [
        For<FastPrepare>(80, (f, m) => new(f.Of(m.Ballot))),
        For<FastPromise>(81, (f, m) => new(f.Of(m.From), f.Of(m.Ballot), f.Of(m.VotedBallot), f.Of(m.VotedValue))),
        For<FastAccept>(82, (f, m) => new(f.Of(m.Ballot), f.Of(m.Value))),
        For<FastProposal>(83, (f, m) => new(f.Of(m.Value))),
        For<FastVote>(84, (f, m) => new(f.Of(m.From), f.Of(m.Ballot), f.Of(m.Value))),
        For<FastAcceptorState>(85, (f, m) => new(f.Of(m.Promised), f.Of(m.VotedBallot), f.Of(m.VotedValue))),
    ];

    private static readonly Layout[] SnapshotMessages =
    [
        For<SnapshotPiece>(90, (f, m) => new(Pass(f, m.Id), f.Of(m.Offset), f.Of(m.Bytes))),
        For<PieceRequest>(91, (f, m) => new(Pass(f, m.Id), f.Of(m.Offset))),
    ];

    private static readonly Layout[] DriverMessages = [.. LogMessages, .. SnapshotMessages, .. RegisterMessages];

    private static readonly Layout[] Drivers =
    [
        .. SnapshotMessages,
        For<Addressed>(92, (f, m) => new(
            f.Of(m.Cluster), f.Of(m.From), f.Of(m.To), f.Of(m.SenderWrites), f.Of(m.ReceiverWrites),
            f.OneOf(DriverMessages, m.Message))),
        For<Identity>(93, (f, m) => new(f.Of(m.ClusterName), f.Of(m.Self), f.Of(m.Configuration))),
        For<Started>(94, (f, m) => new(f.Of(m.Life))),
        For<NumberedCommand>(95, (f, m) => new(
            f.Of(m.Node), f.Of(m.Life), f.Of(m.Sequence), f.Of(m.AnsweredBelow), f.Of(m.Command))),
        For<MarkedValue>(96, (f, m) => new(f.List(m.Marks, f.Of), f.Of(m.Value))),
        For<WriteCounts>(97, (f, m) => new(f.List(m.Counts, f.Of))),
    ];

    public static Layout[] All { get; } =
        [.. SingleDecree, .. Log, .. CasPaxos, .. PaxosCommit, .. FastPaxos, .. Drivers];

    private static SnapshotId Pass(Fields f, SnapshotId m) => new(f.Of(m.Slot), f.Of(m.Length), f.Of(m.Checksum));

    private static Prepare Pass(Fields f, Prepare m) => new(f.Of(m.Ballot));

    private static Accept Pass(Fields f, Accept m) => new(f.Of(m.Ballot), f.Of(m.Value));

    private static Accepted Pass(Fields f, Accepted m) => new(f.Of(m.From), f.Of(m.Ballot), f.Of(m.Value));

    private static Registers.Accept Pass(Fields f, Registers.Accept m) =>
        new(f.Of(m.Ballot), f.Of(m.Value), f.Of(m.Next));

    private static AcceptorState Pass(Fields f, AcceptorState m)
    {
        var state = new AcceptorState(f.Of(m.Promised), f.Of(m.AcceptedBallot), f.Of(m.AcceptedValue));
        if (state.AcceptedBallot > state.Promised)
        {
            throw new FormatException($"The accepted ballot {state.AcceptedBallot} is above the promised one.");
        }
        if (state.AcceptedBallot.IsNone == state.AcceptedValue.HasValue)
        {
            throw new FormatException("An accepted ballot and an accepted value exist only together.");
        }
        return state;
    }

    private static Promise Pass(Fields f, Promise m)
    {
        var from = f.Of(m.From);
        var (promised, accepted, value) = Pass(f, new AcceptorState(m.Ballot, m.AcceptedBallot, m.AcceptedValue));
        return new Promise(from, promised, accepted, value);
    }

    private static Registers.RegisterState Pass(Fields f, Registers.RegisterState m)
    {
        var (promised, accepted, value) = Pass(f, new AcceptorState(m.Promised, m.AcceptedBallot, m.AcceptedValue));
        return new Registers.RegisterState(promised, accepted, value);
    }

    private static Multi.StateRecord Pass(Fields f, Multi.StateRecord m)
    {
        var kind = f.Named(m.Kind);
        var hasDecree = kind is Multi.StateRecordKind.Accepted or Multi.StateRecordKind.Learned;
        return new Multi.StateRecord(kind, f.Of(m.Ballot), f.Of(m.Slot), hasDecree ? f.Of(m.Decree) : default);
    }
}
