using Synod.Paxos.Multi;

namespace Synod.Paxos.Codec;

/// <summary>Takes a message of any kind out of one replica's output, and passes it to another replica.</summary>
internal static class ReplicaMessages
{
    public static object Find(ReplicaOutput output, Outgoing outgoing) => outgoing.Kind switch
    {
        MessageKind.Prepare => output.Prepares[outgoing.Index],
        MessageKind.Promise => output.Promises[outgoing.Index],
        MessageKind.Nack => output.Nacks[outgoing.Index],
        MessageKind.Accept => output.Accepts[outgoing.Index],
        MessageKind.Accepted => output.Accepteds[outgoing.Index],
        MessageKind.Chosen => output.Chosens[outgoing.Index],
        MessageKind.Heartbeat => output.Heartbeats[outgoing.Index],
        MessageKind.CatchUp => output.CatchUps[outgoing.Index],
        MessageKind.Learn => output.Learns[outgoing.Index],
        MessageKind.Confirm => output.Confirms[outgoing.Index],
        MessageKind.Confirmed => output.Confirmeds[outgoing.Index],
        MessageKind.ReadIndex => output.ReadIndexes[outgoing.Index],
        MessageKind.ReadIndexed => output.ReadIndexeds[outgoing.Index],
        MessageKind.Forward => output.Forwards[outgoing.Index],
        MessageKind.TransferLeadership => output.LeadershipTransfers[outgoing.Index],
        _ => throw new ArgumentException($"{outgoing.Kind} is no kind of message.", nameof(outgoing)),
    };

    public static void Step(Replica replica, Instant now, Sender from, object item, ReplicaOutput output)
    {
        switch (item)
        {
            case Prepare message:
                replica.Step(now, from, message, output);
                break;
            case Promise message:
                replica.Step(now, from, message, output);
                break;
            case Nack message:
                replica.Step(now, from, message, output);
                break;
            case Accept message:
                replica.Step(now, from, message, output);
                break;
            case Accepted message:
                replica.Step(now, from, message, output);
                break;
            case Chosen message:
                replica.Step(now, from, message, output);
                break;
            case Heartbeat message:
                replica.Step(now, from, message, output);
                break;
            case CatchUp message:
                replica.Step(now, from, message, output);
                break;
            case Learn message:
                replica.Step(now, from, message, output);
                break;
            case Confirm message:
                replica.Step(now, from, message, output);
                break;
            case Confirmed message:
                replica.Step(now, from, message, output);
                break;
            case ReadIndex message:
                replica.Step(now, from, message, output);
                break;
            case ReadIndexed message:
                replica.Step(now, from, message, output);
                break;
            case Forward message:
                replica.Step(now, from, message, output);
                break;
            case TransferLeadership message:
                replica.Step(now, from, message, output);
                break;
            default:
                throw new InvariantViolatedException($"a replica has a step for {item.GetType()}");
        }
    }
}
