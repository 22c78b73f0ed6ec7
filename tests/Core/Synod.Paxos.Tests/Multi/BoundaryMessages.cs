using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>
/// Random messages of every kind whose fields are boundary numbers: 0, 1, the ends of each range, and numbers next to
/// the receiver's current values.
/// </summary>
/// <param name="seed">Equal seeds draw equal messages.</param>
/// <param name="sender">The node that the messages come from.</param>
internal sealed class BoundaryMessages(int seed, Sender sender)
{
    public static readonly MessageKind[] Kinds = [.. Enum.GetValues<MessageKind>().Distinct()];

    private readonly Random _random = new(seed);

    /// <summary>Passes one message of a kind to a replica.</summary>
    public void Step(MessageKind kind, Replica replica, Instant now, ReplicaOutput output)
    {
        var from = Any(
            sender, sender, sender, sender with { Incarnation = Number32() },
            sender with { Configuration = Number(1) });
        switch (kind)
        {
            case MessageKind.Prepare:
                replica.Step(now, from, new Prepare(BallotFor(replica), SlotFor(replica)), output);
                break;
            case MessageKind.Promise:
                replica.Step(now, from, PromiseFor(replica), output);
                break;
            case MessageKind.Nack:
                replica.Step(now, from, new Nack(BallotFor(replica), BallotFor(replica)), output);
                break;
            case MessageKind.Accept:
                var accept = new Accept(BallotFor(replica), SlotFor(replica), AnyDecree(), SlotFor(replica));
                replica.Step(now, from, accept, output);
                break;
            case MessageKind.Accepted:
                replica.Step(now, from, new Accepted(BallotFor(replica), SlotFor(replica), SlotFor(replica)), output);
                break;
            case MessageKind.Chosen:
                replica.Step(now, from, new Chosen(BallotFor(replica), SlotFor(replica)), output);
                break;
            case MessageKind.Heartbeat:
                var heartbeat = new Heartbeat(
                    (long)Number(now.Nanoseconds), (long)Number(now.Nanoseconds), (long)Number(0), BallotFor(replica),
                    BallotFor(replica), AnyFlag(), AnyFlag(), SlotFor(replica));
                replica.Step(now, from, heartbeat, output);
                break;
            case MessageKind.CatchUp:
                replica.Step(now, from, new CatchUp(SlotFor(replica), SlotFor(replica)), output);
                break;
            case MessageKind.Learn:
                replica.Step(now, from, new Learn(SlotFor(replica), AnyDecree(), AnyFlag()), output);
                break;
            default:
                StepOfReads(kind, replica, from, now, output);
                break;
        }
    }

    public MessageKind AnyKind() => Any(Kinds);

    private void StepOfReads(MessageKind kind, Replica replica, in Sender from, Instant now, ReplicaOutput output)
    {
        switch (kind)
        {
            case MessageKind.Confirm:
                replica.Step(now, from, new Confirm(BallotFor(replica), Number(1)), output);
                break;
            case MessageKind.Confirmed:
                replica.Step(now, from, new Confirmed(BallotFor(replica), Number(1)), output);
                break;
            case MessageKind.ReadIndex:
                replica.Step(now, from, new ReadIndex(Number(7), BallotFor(replica), AnyNode()), output);
                break;
            case MessageKind.ReadIndexed:
                replica.Step(now, from, new ReadIndexed(Number(7), SlotFor(replica), AnyNode()), output);
                break;
            case MessageKind.Forward:
                replica.Step(now, from, new Forward(AnyDecree().Value), output);
                break;
            case MessageKind.TransferLeadership:
                replica.Step(now, from, new TransferLeadership(BallotFor(replica)), output);
                break;
            default:
                Assert.Fail($"no boundary numbers for {kind}");
                break;
        }
    }

    private Promise PromiseFor(Replica replica)
    {
        var ballot = Any(replica.Promised, replica.Promised, BallotFor(replica));
        var from = Any(replica.ChosenUpTo.Next, SlotFor(replica));
        var entries = new List<AcceptedEntry>();
        for (var i = _random.Next(4); i > 0; i--)
        {
            entries.Add(new AcceptedEntry(SlotFor(replica), BallotFor(replica), AnyDecree(), AnyFlag()));
        }
        entries = AnyFlag() ? [.. entries.OrderBy(entry => entry.Slot)] : entries;
        return new Promise(ballot, from, SlotFor(replica), AnyFlag(), SlotFor(replica), entries);
    }

    private Slot SlotFor(Replica replica) => AnyFlag()
        ? new Slot(replica.ChosenUpTo.Number + (ulong)_random.Next(5))
        : new Slot(Number((long)replica.ChosenUpTo.Number, BoundaryNumberTests.Small.AcceptAheadMax));

    private Ballot BallotFor(Replica replica)
    {
        var known = Any(replica.Promised, replica.LeaderBallot);
        var round = AnyFlag() ? known.Round : Number((long)known.Round, (long)Ballot.RoundLeapMax);
        return Any(known, new Ballot(round, Any(sender.Node, sender.Node, AnyNode()), Any(1u, 1u, Number32())));
    }

    private Decree AnyDecree() => Any(
        Decree.NoOp, new Decree(DecreeKind.Command, Value.FromText("a")),
        new Decree(
            DecreeKind.Command, new Value(new byte[_random.Next(BoundaryNumberTests.Small.CommandBytesMax + 2)])),
        new Decree((DecreeKind)_random.Next(256), default));

    private NodeId AnyNode() => new(Any(0u, 1u, 2u, 3u, 4u, uint.MaxValue));

    private uint Number32() => Any(0u, 1u, 2u, (uint)int.MaxValue, 1u << 31, uint.MaxValue);

    private bool AnyFlag() => _random.Next(2) == 0;

    /// <summary>
    /// A boundary of the whole range, or a number next to a current value or next to that value plus a limit.
    /// </summary>
    private ulong Number(long around, long limit = 1)
    {
        var near = unchecked((ulong)(Any(around, around + limit, around + limit * 4) + _random.Next(-2, 3)));
        var power = 1UL << Any(31, 32, 40, 62, 63);
        return Any(0UL, 1UL, near, near, power - 1, power, power + 1, ulong.MaxValue - 1, ulong.MaxValue);
    }

    private T Any<T>(params ReadOnlySpan<T> of) => of[_random.Next(of.Length)];
}
